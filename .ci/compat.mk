.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat a9b112e54085a97f322dc34f7c810e65b898b224 $(MODULES)
