.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat aeb3f6697ab504b4a444a7ccd2f44fea0d7d178d $(MODULES)
