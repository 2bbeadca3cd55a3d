.PHONY: llama
ci: llama

llama:               ## the agent against a real llama.cpp server with a generated model, which tests the protocol only
	@set -e; \
	if [ -z "$$KEYWAVE_LLAMA_SERVER" ]; then \
	  llama=$$(.ci/conda 'llama.cpp=9222=cpu*') || { echo "Or set KEYWAVE_LLAMA_SERVER to llama.cpp's llama-server." >&2; exit 1; }; \
	  export KEYWAVE_LLAMA_SERVER="$$llama/bin/llama-server"; \
	fi; \
	$(GO) test -vet=off -count=1 -timeout 5m -v -run '^TestLlama' ./harness/cmd/keywave
