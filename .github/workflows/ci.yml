name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  quick: # reports most mistakes long before the job ci ends
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: 1.26.x
      - run: make vet test

  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 180 # with empty caches, which only a run that succeeds can fill
    container:
      # make ci installs Debian's packages as root, and makes network namespaces.
      image: golang:1.26-bookworm
      options: --init --privileged
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # make compat and make installs need earlier commits
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: actions/cache@v5
        with:
          path: |
            /go/pkg/mod
            ~/.cache
          key: go-${{ hashFiles('**/go.sum') }}
          restore-keys: go-
      - run: git config --global --add safe.directory '*'
      - run: bash .ci/run

  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: 1.26.x
      - run: make test

  windows:
    runs-on: windows-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: 1.26.x
      - run: go test -short -timeout 15m ./...
        shell: bash # with programs such as cat on the PATH
        env:
          RAPID_SEED: 1
