.PHONY: types
ci: types

types:               ## the JSDoc types of the example chat's scripts
	@set -e; dir=$$(.ci/npm typescript@5.9.3); \
	"$$dir/node_modules/.bin/tsc" --allowJs --checkJs --noEmit --strict --target es2022 harness/examples/chat/*.js
