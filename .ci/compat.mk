.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 91ee2ea7f5f2254e1b5419481fd0a21cd4f0e307 $(MODULES)
