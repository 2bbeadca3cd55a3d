.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 9cd7c86b4b01728f98fb6c0af40a43700cf8e286 $(MODULES)
