.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 10773bbeea9cbb9d9bd387715084d2b1158188cd $(MODULES)
