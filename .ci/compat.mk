.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 43392b39ad2cf3183272882cc3faeb793b1b229b $(MODULES)
