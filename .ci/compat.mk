.PHONY: compat
ci: compat

compat:              ## what was released still works: the API of every module, and the command lines
	.ci/compat 5809be0617d4cc3270bfadef00040ee0c2d9cc06 $(MODULES)
