.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 7719533d3b7c0b893cc42acd108d8ff5580487ae $(MODULES)
