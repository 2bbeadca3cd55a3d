.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 239d5a1c34db01fed3236bbacfd7b6ff369b14ec $(MODULES)
