.PHONY: declarations checkrules
ci: declarations checkrules

SEEDS ?= 5
SLOW_SEEDS ?= 1

# Two processes share the table, because rapid has one seed for a whole process.
planted = GOGC=400 $(GO) test -vet=off -count 1 -timeout 20m -v ./tool/tooltest -run 'PlantedMistakes/$(1)' \
  -planted.seeds $(SEEDS) -planted.slowseeds $(SLOW_SEEDS)

declarations:        ## how often tooltest finds each planted mistake, and that right declarations pass
	@out=$$(mktemp); trap 'rm -f "$$out"' EXIT; \
	$(call planted,(direct|keys|rows|terse)) >"$$out" & \
	$(call planted,(HTTP|files|memory|right)); status=$$?; \
	wait $$! || status=1; cat "$$out"; exit $$status
	$(GO) -C harness/examples/shop test -vet=off -count 1 -timeout 20m -v ./sqltools -run PlantedMistakes -planted.seeds $(SLOW_SEEDS)

checkrules:          ## the example that checks rules against a published MCP server
	@set -e; dir=$$(.ci/npm @modelcontextprotocol/server-memory@2026.8.31); \
	MEMORY_SERVER="$$dir/node_modules/.bin/mcp-server-memory" $(GO) test -vet=off -count=1 -timeout 5m -v ./tool/examples/checkrules
