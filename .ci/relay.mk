.PHONY: relay
ci: relay

RELAY_BENCHTIME ?= 1x
RELAY_NPM = $(addprefix @modelcontextprotocol/,conformance@0.1.16 sdk@1.32.2 \
  server-everything@2026.8.31 server-filesystem@2026.8.31)

relay:               ## every form of MCP with the conformance suite and published servers, which are installed in a temporary folder
	@set -e; dir=$$(mktemp -d); trap 'rm -rf "$$dir"' EXIT; \
	if ! { command -v npm && node -e 'process.exit(+(parseInt(process.versions.node) < 22))'; } >/dev/null 2>&1; then \
	  command -v micromamba >/dev/null || { \
	    echo "The MCP conformance suite needs Node.js 22 or newer, with npm. Install that, or micromamba, which then gets it from conda-forge." >&2; \
	    exit 1; }; \
	  micromamba create -q -y -p "$$dir/node" -c conda-forge nodejs=22.22.3; \
	  export PATH="$$dir/node/bin:$$PATH"; \
	fi; \
	npm install --silent --no-fund --no-audit --ignore-scripts --prefix "$$dir" $(RELAY_NPM); \
	KEYWAVE_RELAY_NPM="$$dir" $(GO) test -vet=off -timeout 10m -v -run '^TestPublished' \
	  -bench '^BenchmarkPublished' -benchtime $(RELAY_BENCHTIME) ./harness/cmd/keywave
