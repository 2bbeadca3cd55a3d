.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat c6c02543ab89ff9a0a5628507455178abbcdbc03 $(MODULES)
