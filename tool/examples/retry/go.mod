module github.com/keywave-go/keywave/tool/examples/retry

go 1.26.1

require (
	github.com/cenkalti/backoff/v5 v5.0.3
	github.com/keywave-go/keywave v0.0.0-20270104013713-58a3e915dc8c
)

require (
	github.com/go-json-experiment/json v1.27.0 // indirect
	github.com/google/jsonschema-go v0.4.3 // indirect
	github.com/santhosh-tekuri/jsonschema/v6 v6.0.3 // indirect
	golang.org/x/sync v0.24.0 // indirect
	golang.org/x/text v0.39.0 // indirect
)

replace github.com/keywave-go/keywave => ../../..
