.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 47654ff638d8df9f8a0cd7fd101ddc0974ee8120 $(MODULES)
