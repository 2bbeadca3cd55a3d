.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 485cfb800dcb06b2a374c01cc7d68050b919eaa2 $(MODULES)
