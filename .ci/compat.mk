.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 76c7031b4105faaff3ded79bb0d465087ef45011 $(MODULES)
