.PHONY: search
ci: search

# For figures, and with a file of 1 GB: make search SEARCH_FLAGS='-benchtime 5x'
SEARCH_FLAGS ?= -short -benchtime 1x
SEARCH_BENCHMARKS = Ripgrep|LargeFile

search:              ## grep and glob beside ripgrep: fails if the results differ, and prints the ratios of their times
	@test "$$(uname)" != Linux || command -v rg >/dev/null || { apt-get update && apt-get install -y --no-install-recommends ripgrep; }
	@rg --version || { echo "This comparison needs ripgrep." >&2; exit 1; }
	$(GO) test -vet=off -run '^$$' -bench '$(SEARCH_BENCHMARKS)' -benchmem $(SEARCH_FLAGS) ./tool/files
