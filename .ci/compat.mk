.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 3ead803fa1b4b4b250a0d1c7a32270372a8b9a8b $(MODULES)
