package rules_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool/rules"
)

func TestFindDoesNotCopyALongName(t *testing.T) {
	declared := rules.Rules{"*": {}, "a*": {}, "aa*": {Free: true}, "aaa": {}, "aab*": {}}
	name := strings.Repeat("a", 10_000)
	var found rules.Rule
	allocations := testing.AllocsPerRun(10, func() { found, _ = declared.Find(name) })
	assert.True(t, found.Free)
	assert.Less(t, allocations, 100.0)
}
