module github.com/keywave-go/keywave/bench/peers

go 1.26.1

require (
	github.com/keywave-go/keywave v0.0.0-20270104013713-58a3e915dc8c
	github.com/sourcegraph/conc v0.3.0
	github.com/stretchr/testify v1.10.0
	golang.org/x/sync v0.24.0
)

require (
	github.com/aclements/go-moremath v0.0.0-20210112150236-f10218a38794 // indirect
	github.com/davecgh/go-spew v1.1.1 // indirect
	github.com/kr/text v0.2.0 // indirect
	github.com/pmezard/go-difflib v1.0.0 // indirect
	go.uber.org/atomic v1.7.0 // indirect
	go.uber.org/multierr v1.9.0 // indirect
	golang.org/x/perf v0.0.0-20260929162123-406019bb8b68 // indirect
	gopkg.in/yaml.v3 v3.0.1 // indirect
)

replace github.com/keywave-go/keywave => ../..

tool golang.org/x/perf/cmd/benchstat
