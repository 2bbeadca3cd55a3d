.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat b4b635b058c2a83cb74368f40caf726281178c71 $(MODULES)
