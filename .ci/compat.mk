.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 8b2857d2c7ef6139e36e1d4fc7bea026c508b289 $(MODULES)
