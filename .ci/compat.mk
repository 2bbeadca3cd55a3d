.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat ec5179ff2da95297c9e98162c09233f059e9e9af $(MODULES)
