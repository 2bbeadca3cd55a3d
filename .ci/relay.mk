.PHONY: relay
ci: relay

RELAY_BENCHTIME ?= 1x
RELAY_NPM = zod@4.6.7 $(addprefix @modelcontextprotocol/,conformance@0.1.16 sdk@1.32.2 client@2.6.0 \
  server@2.6.0 server-everything@2026.8.31 server-filesystem@2026.8.31)

# The conformance suite needs Node.js 22.
relay:               ## every form of MCP with the conformance suite, the official TypeScript clients and published servers
	@set -e; \
	if ! { command -v npm && node -e 'process.exit(+(parseInt(process.versions.node) < 22))'; } >/dev/null 2>&1; then \
	  node=$$(.ci/conda nodejs=22.22.3); \
	  export PATH="$$node/bin:$$PATH"; \
	fi; \
	dir=$$(.ci/npm $(RELAY_NPM)); \
	KEYWAVE_RELAY_NPM="$$dir" $(GO) test -vet=off -timeout 10m -v -run '^TestPublished' \
	  -bench '^BenchmarkPublished' -benchtime $(RELAY_BENCHTIME) ./harness/cmd/keywave
