.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 0bc62f11ecb52492b2607d0a9d335d3e81795cc6 $(MODULES)
