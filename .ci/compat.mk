.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 2b2632bb045f1592432a11ec09dda43a5a429fdd $(MODULES)
