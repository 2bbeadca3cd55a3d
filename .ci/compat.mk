.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 129bf5af5f5bafbb83356cc5eb9af64c1f3bff02 $(MODULES)
