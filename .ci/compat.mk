.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat ab1d7f4c5e575aad9afe2c32f1aa10b8a4edcaa7 $(MODULES)
