# For people: make run and make test. For continuous integration: make ci.
export GO ?= go
FUZZTIME ?= 1000x
PKG ?= ./plan
# Property tests draw the same cases in every run. RAPID_SEED=0 draws new ones.
export RAPID_SEED ?= 1
ifneq ($(RAPID_SEED),1) # Go's cache does not notice the seed
export GOFLAGS := $(shell $(GO) env GOFLAGS) -count=1
endif
# make ci also tests with this toolchain, which the go command downloads.
NEWEST_GO = go1.27.3

.PHONY: run help test bench ci vet vet-modules race exhaustive fuzz peers servers sdks browser postgres postgres-long mutants

run:                 ## the calls of one message on real files: all at once, and with keywave
	@echo "Compiling. The first time, this takes a minute or more."
	@$(GO) run ./harness/cmd/demo

help:                ## this list
	@sed -n 's/^\([a-z0-9-]*\):\( *\)## /\1\2/p' $(MAKEFILE_LIST)

# Many tests wait for other processes, so four packages at once are faster even on two cores.
test:                ## the tests; they install nothing, and change nothing outside of Go's caches
	@echo "Compiling. The first time, this takes some minutes."
	@$(GO) test -p 4 -timeout 10m ./...

bench:               ## all admissions against the rolling pool in virtual time, then errgroup and conc in real time
	@$(GO) -C bench run ./internal/compare
	@set -e; out=$$(mktemp); trap 'rm -f "$$out"' EXIT; \
	$(GO) -C bench/peers test -run '^$$' -bench . -benchtime 30ms . >"$$out" || { cat "$$out"; exit 1; }; \
	echo; $(GO) -C bench/peers tool benchstat -col /with -row .name,/message,/calls -ignore /round - <"$$out"

CI = test race exhaustive fuzz peers servers sdks browser postgres $(shell sed -n 's/^ci: //p' .ci/*.mk)
# These only compile, so they can run beside the tests: see .ci/targets.
CI_BACKGROUND = vet vet-systems vet-modules installs

ci:                  ## the tests and all slow checks; it installs what they need
	@.ci/targets '$(CI_BACKGROUND)' $(filter-out $(CI_BACKGROUND),$(CI))

vet:                 ## gofmt, vet and staticcheck for the main module
	@test -z "$$(gofmt -l .)" || { echo "not gofmt-ed:"; gofmt -l .; exit 1; }
	$(call lint,.)

# A module can need a newer Go than the main one. The go command then downloads it.
vet-modules: export GOTOOLCHAIN = auto
vet-modules:         ## vet and staticcheck for the nested modules
	@set -e; for dir in $$(git ls-files '*/go.mod' ':!.ci' | xargs -n1 dirname); do \
	  echo "vet $$dir"; ($(call lint,$$dir)); \
	done

# The checks of the module in the folder $(1).
lint = staticcheck=$$($(GO) -C .ci/tools tool -n staticcheck) && cd $(1) && $(GO) vet ./... && $$staticcheck ./...

# The race detector of Go 1.26 can crash when two goroutines of a synctest bubble receive from
# timers that are already due.
race: export GOTOOLCHAIN = $(NEWEST_GO)
race:                ## the tests under the race detector, without package plan, which has no goroutines
	$(GO) test -race -short -vet=off -timeout 10m $$($(GO) list ./... | grep -v -e 'keywave/plan$$' -e codemode/js)
	$(GO) test -race -short -vet=off -run '$(RACES)' ./codemode/js

# The other tests of this package run programs for minutes, most of it in the engine, which has no goroutines.
RACES = TestHostIsKilled|TestConformance/^process$$/^(abort|call_answers_are_not_mixed_up)$$

# Go's cache does not notice a variable that a package reads before its tests begin. So every
# target that selects tests with a variable has -count=1, or runs benchmarks, which are never cached.
exhaustive:          ## the tests that take long, in full size
	@test "$$(uname)" != Linux || command -v strace >/dev/null || { apt-get update && apt-get install -y strace; }
	KEYWAVE_EXHAUSTIVE=1 $(GO) test -vet=off -count=1 -timeout 10m $$(grep -rl --include='*_test.go' KEYWAVE_EXHAUSTIVE . | xargs -n1 dirname | sort -u)

fuzz:                ## every fuzz target for a short while
	@set -e; grep -rl --include='*_test.go' '^func Fuzz' . | xargs -n1 dirname | sort -u | while read -r pkg; do \
	  for f in $$(grep -h '^func Fuzz' $$pkg/*_test.go | sed 's/^func \(Fuzz[A-Za-z0-9_]*\).*/\1/'); do \
	    echo "fuzz $$pkg $$f"; $(GO) test -vet=off -run '^$$' -fuzz "^$$f$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 1x $$pkg; \
	  done; done

# make search runs the benchmarks that are skipped here.
peers:               ## every benchmark once, and the comparison with other executors, which is a module of its own
	$(GO) test -vet=off -run '^$$' -bench . -skip '$(SEARCH_BENCHMARKS)' -benchtime 1x -short \
	  $$($(GO) list -f '{{.Dir}}' ./... | $(with_benchmarks))
	$(GO) -C bench/peers test -vet=off -bench . -benchtime 1x -short ./...

# Leaves out the folders without benchmarks, whose tests would be linked for nothing.
with_benchmarks = while read -r dir; do grep -qs '^func Benchmark' "$$dir"/*_test.go && echo "$$dir"; done

servers:             ## lost updates and throughput with published MCP servers and a client
	@set -e; dir=$$(.ci/npm $(addsuffix @2026.8.31,$(SERVERS)) @modelcontextprotocol/sdk@1.32.2); \
	KEYWAVE_MCP_SERVERS="$$dir" $(GO) test -vet=off -timeout 5m -v -run TestReal -bench Real -benchtime 50x ./tool/mcp ./harness/cmd/keywave

SERVERS = @modelcontextprotocol/server-filesystem @modelcontextprotocol/server-memory

sdks:                ## both versions of the model for Claude, and loops for three official SDKs, which take minutes to compile the first time
	$(GO) -C harness/sdks test -p 1 ./...
	$(GO) -C harness/kwanthropic test ./...
	$(GO) -C harness/kwanthropic/v2 test ./...

browser:             ## the page of a session and the example chat, in Chromium; their tests are a module of their own
	@test "$$(uname)" != Linux || command -v chromium >/dev/null || { apt-get update && apt-get install -y --no-install-recommends chromium fonts-dejavu-core; }
	$(GO) -C harness/web/browser test -vet=off -count=1 -timeout 5m ./...

# Most of these tests wait for a lease to end, so four of them run at once.
postgres:            ## several machines on PostgreSQL, some of which fail; the tests start a server of their own
	@{ command -v pgbouncer && command -v ip && { command -v initdb || ls /usr/lib/postgresql/*/bin/initdb; }; } >/dev/null 2>&1 || \
	  { apt-get update && apt-get install -y --no-install-recommends postgresql pgbouncer iproute2; }
	$(GO) -C harness/postgres test -vet=off -parallel 4 -timeout 10m ./...

postgres-long:       ## the same, with faults for 10 minutes in each test
	KEYWAVE_FAULTS=10m $(GO) -C harness/postgres test -vet=off -count=1 -timeout 1h -v -run 'TestHolders|TestSession' .

# Subpackages are left out, because their tests with processes take long. The timeout follows from
# the first run of the tests, so that must not come from the cache.
mutants:             ## mutation tests: lists the changes to the code of PKG with which all tests still pass; not part of ci
	GOFLAGS="$$($(GO) env GOFLAGS) -count=1" \
	  $(GO) run github.com/go-gremlins/gremlins/cmd/gremlins@v0.6.0 unleash -S l --timeout-coefficient 3 --exclude-files / $(PKG)

# Checks that need other software stand in files of their own, and add themselves with a line
# "ci: TARGET...". make ci only reads those lines, because it makes each target by itself to time it.
ifneq ($(MAKECMDGOALS),ci)
include $(wildcard .ci/*.mk)
endif
