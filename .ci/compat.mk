.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat c77fe6941e207c8fa1da101863087ba2fde1e162 $(MODULES)
