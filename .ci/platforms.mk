.PHONY: windows archives dist vet-systems newest-go 32bit unprivileged anycase
ci: vet-systems newest-go 32bit unprivileged windows archives

# The packages that touch files, processes or the console.
WINDOWS_PACKAGES = ./tool/files ./tool/shell ./tool/keys ./tool/rules ./tool/internal/group ./tool/mcp/... \
  ./exec/machine ./harness/session ./harness/chat ./harness/internal/... ./harness/cmd/keywave

windows:             ## the short tests for Windows, under Wine, with a real bash
	.ci/wine .ci/windows $(WINDOWS_PACKAGES)

vet-systems:         ## vet for Windows and macOS, with the tests
	GOOS=windows GOARCH=amd64 $(GO) vet ./...
	GOOS=darwin GOARCH=arm64 $(GO) vet ./...

newest-go:           ## the short tests with the newest release of Go
	GOTOOLCHAIN=$(NEWEST_GO) $(GO) test -short -vet=off -p 4 -timeout 10m ./...

32bit:               ## the core where an int has 32 bits
	GOARCH=386 $(GO) test -short -vet=off -timeout 5m ./plan ./exec ./tool

unprivileged:        ## the short tests as an ordinary user
	$(GO) test -short -vet=off -count=1 -p 4 -timeout 5m -exec "'$(CURDIR)/.ci/unprivileged'" ./...

# The newest tag can be that of a nested module, which GoReleaser cannot read as a version.
goreleaser = tools=$$(.ci/conda goreleaser=2.11.2) && \
  GORELEASER_CURRENT_TAG=$$(git describe --tags --abbrev=0 --match 'v*' 2>/dev/null || echo v0.0.0) \
  "$$tools/bin/goreleaser" release --snapshot --clean --timeout 2h

dist:                ## the six archives of a release and their checksums, in .dist/archives; not part of ci
	$(goreleaser)

archives: export KEYWAVE_DIST_QUICK = 1
archives:            ## the archives for Linux and Windows on amd64, unpacked and run with a real MCP server
	$(goreleaser)
	.ci/wine .ci/archives

# With the option permissions, the kernel caches each spelling of a name, and does not find a
# replaced file for a while. So the tests of modes are left out, and one that lists capitals, which
# the driver shows as small letters.
anycase:             ## keys and the file tools on a file system that ignores letter case; needs FUSE; not part of ci
	@command -v lowntfs-3g >/dev/null || { apt-get update && apt-get install -y --no-install-recommends ntfs-3g; }
	@set -e; dir=$$(mktemp -d); trap 'umount "$$dir/disk"; rm -rf "$$dir"' EXIT; \
	mkdir "$$dir/disk"; truncate -s 4G "$$dir/image"; mkntfs -q -F -f "$$dir/image" 2>/dev/null; \
	lowntfs-3g -o ignore_case "$$dir/image" "$$dir/disk"; \
	$(GO) test -short -vet=off -count=1 -exec "env TMPDIR=$$dir/disk" \
	  -skip 'TestWrite$$|Umask|KeepsItsOwner|AttributesAreKept|MoveKeepsTheWork|NamesInAnyScript' ./tool/keys ./tool/files
