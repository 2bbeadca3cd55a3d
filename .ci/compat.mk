.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 557dc55798d6f1fa4ee4c85755a073704df4cecc $(MODULES)
