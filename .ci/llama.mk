.PHONY: llama
ci: llama

llama:               ## the agent against a real llama.cpp server with a generated model, which tests the protocol only
	@set -e; dir=$$(mktemp -d); trap 'rm -rf "$$dir"' EXIT; \
	if [ -z "$$KEYWAVE_LLAMA_SERVER" ]; then \
	  command -v micromamba >/dev/null || { \
	    echo "Set KEYWAVE_LLAMA_SERVER to llama.cpp's llama-server, or install micromamba, which then gets it from conda-forge." >&2; \
	    exit 1; }; \
	  micromamba create -q -y -p "$$dir/llama" -c conda-forge 'llama.cpp=9222=cpu*'; \
	  export KEYWAVE_LLAMA_SERVER="$$dir/llama/bin/llama-server"; \
	fi; \
	$(GO) test -vet=off -timeout 5m -v -run '^TestLlama' ./harness/cmd/keywave
