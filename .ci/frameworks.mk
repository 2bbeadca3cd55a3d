FRAMEWORKS = $(addprefix tool/adapter/kw,eino fantasy genkit gosdk mcpgo) tool/kwotel tool/examples/retry

.PHONY: frameworks frameworks-newest frameworks-race
ci: frameworks frameworks-newest

# A module can need a newer Go than the main one. The go command then downloads it.
frameworks frameworks-newest frameworks-race: export GOTOOLCHAIN = auto

frameworks:          ## the adapters in their real frameworks, OpenTelemetry and retries; each is a module of its own
	@set -e; for dir in $(FRAMEWORKS); do \
	  $(GO) -C $$dir test -vet=off -timeout 5m -bench . -benchtime 20x ./...; \
	done

frameworks-newest:   ## the same tests with a recent version, where an adapter requires an older one
	$(call newest,kwmcpgo,github.com/mark3labs/mcp-go@v1.10.0)
	export GOTOOLCHAIN=$(NEWEST_GO)+auto; $(call newest,kwfantasy,charm.land/fantasy@v0.48.0)

frameworks-race:     ## the same tests under the race detector, which compiles every framework again; not part of ci
	@set -e; for dir in $(FRAMEWORKS); do $(GO) -C $$dir test -race -short -vet=off -timeout 5m ./...; done

# The tests of the adapter $(1) with the module version $(2), by a copy of its go.mod.
newest = set -e; tmp=$$(mktemp -d); trap 'rm -rf "$$tmp"' EXIT; cd tool/adapter/$(1); cp go.mod go.sum "$$tmp"; \
	$(GO) get -modfile "$$tmp/go.mod" $(2); \
	$(GO) test -modfile "$$tmp/go.mod" -mod=mod -short -vet=off -timeout 5m ./...
