# The archives of a release. make dist builds them without publishing.
version: 2
project_name: keywave
dist: .dist/archives

before:
  hooks:
    - .ci/licenses .dist/THIRD_PARTY_LICENSES
    - .ci/manuals {{ .FullCommit }} .dist

# With KEYWAVE_DIST_QUICK, only the archives that make ci can run are built, and without -trimpath,
# so that they share the build cache with the tests.
builds:
  - &build
    id: tested
    targets: [linux_amd64, windows_amd64]
    main: ./harness/cmd/keywave
    env: [CGO_ENABLED=0]
    flags: ['-trimpath={{ not (isEnvSet "KEYWAVE_DIST_QUICK") }}']
    ldflags: ['-s -w -X github.com/keywave-go/keywave/harness/internal/command.release=v{{ .Version }}']
    mod_timestamp: '{{ .CommitTimestamp }}'
  - <<: *build
    id: others
    targets: [linux_arm64, windows_arm64, darwin_amd64, darwin_arm64]
    skip: '{{ isEnvSet "KEYWAVE_DIST_QUICK" }}'

archives:
  - formats: [tar.gz]
    format_overrides:
      - {goos: windows, formats: [zip]}
    files:
      - LICENSE
      - {src: .dist/THIRD_PARTY_LICENSES, strip_parent: true}
      - {src: .dist/README, dst: README.md}
      - {src: .dist/PROVIDERS, dst: PROVIDERS.md}
      - {src: .dist/SHARING, dst: SHARING.md}
      - {src: .dist/REPLAY, dst: REPLAY.md}
      - {src: .dist/LIMITS, dst: LIMITS.md}
      - {src: .dist/MCP, dst: MCP.md}
      - {src: .dist/MCP-RULES, dst: MCP-RULES.md}
      - {src: .dist/MCP-FAILURES, dst: MCP-FAILURES.md}
      - {src: .dist/MCP-CONFIG, dst: MCP-CONFIG.md}
      - {src: .dist/CLIENTS, dst: CLIENTS.md}

snapshot:
  version_template: '{{ .Version }}-snapshot'

checksum:
  name_template: checksums.txt

changelog:
  disable: true

release:
  draft: true # a person writes the notes, and publishes it
  prerelease: auto
