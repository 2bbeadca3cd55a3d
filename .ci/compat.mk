.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 19145941d5fe4728c466c57270b6b9c41ff50112 $(MODULES)
