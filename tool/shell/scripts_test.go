package shell

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestASetOfSedHidesNoCommand(t *testing.T) {
	for script, onlyEdits := range map[string]bool{
		`s/[][:alpha:]/x/;s,]/y/w M,,`:     false,
		`s/[^][:alpha:]/x/;s,]*.*/a/e;#,,`: false,
		`s/[][.]/x/;s,.]]/y/w M,,`:         false,
		`s/[][=a=]/x/;s,]/y/w M,,`:         false,
		"/[][:alpha:]/p;s,]*/r ../x\n#,,":  false,

		`s/[][]//g;s/[][(){}.]//g;s/[^][]//;s/[]a]//`: true,
		`s/[][:space:]]//;s/[][[:space:]]//`:          true,
	} {
		assert.Equal(t, onlyEdits, sedOnlyEdits(script, false), script)
	}
}
