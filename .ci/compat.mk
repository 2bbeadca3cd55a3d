.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 021530c20cfef2198d3f0df016d1e021ee29c6fd $(MODULES)
