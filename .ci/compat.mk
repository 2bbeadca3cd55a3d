.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat cddf23ae365624ab56c3c3aaa91a2f542638fcc9 $(MODULES)
