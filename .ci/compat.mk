.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat aa08ce39865cb8ef38cbadef51e2f1e51b90b822 $(MODULES)
