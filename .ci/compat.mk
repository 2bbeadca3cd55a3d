.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat d3fbcd9526a3b63282781028dd0d6bf9774e86f1 $(MODULES)
