.PHONY: shop
ci: shop

# pg_virtualenv starts a temporary server. Its address is in the PG* variables, which complete the URL.
shop:                ## the example of a service, alone and as two replicas on PostgreSQL, with controls that lose updates
	@{ command -v pg_virtualenv && ls /usr/lib/postgresql/*/bin/initdb; } >/dev/null 2>&1 || \
	  { apt-get update && apt-get install -y --no-install-recommends postgresql; }
	$(call lint,harness/examples/shop)
	SHOP_TEST_POSTGRES=postgres:// pg_virtualenv -t $(GO) -C harness/examples/shop test -vet=off -count=1 -timeout 5m -parallel 8 -v ./...
