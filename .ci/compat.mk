.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 0e6770e7e09cdfe398221ffaa828e50adebfe413 $(MODULES)
