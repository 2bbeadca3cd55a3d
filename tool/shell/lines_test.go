package shell

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheNextLineCannotRelyOnWhatFollowsASubstitution(t *testing.T) {
	root := newRoot(t)
	for _, command := range []string{
		"x=$(ls); cd src\ncat ../a",
		"cat <(ls); cd src\ncat ../a",
		"x=$(); f=a\ncat $f",
		"x=$(ls); \\\n \\\nf=a\ncat $f",
		"x=$(ls); f=a;\ncat $f",
		"x=$(ls); f=a; \\\n\ncat $f",
		"x=$(ls); f=a; # a note\ncat $f",
		"x=$(ls); f=a;\n\\\ncat $f",
		"{\nx=$(ls)\nf=a\n}\ncat $f",
		"f=a\nf=../x x=$(ls) f=a\ncat $f",
		"x=$(ls); f=a; x=$(ls)\ncat $f",
		"f=a; x=$(ls); f=../x; x=$(ls); f=a\ncat $f",
		"x=$(ls); (ls); f=a\ncat $f",
	} {
		assert.True(t, asks(t, root, command), "%q", command)
	}
	for _, command := range []string{
		"x=$(ls)\ncd src\ncat ../a",
		"x=$(ls);\ncd src\ncat ../a",
		"x=$(ls); cd src; cat ../a",
		"x=$(ls); \\\ncd src; \\\ncat ../a",
		"cd src; x=$(ls)\ncat ../a",
		"(x=$(ls)); cd src\ncat ../a",
		"echo \"$(ls)\" | wc -l; cd src\ncat ../a",
		"x=$(cd src; y=$(ls))\ncat a",
	} {
		assert.False(t, asks(t, root, command), "%q", command)
	}
}

func TestEmptySubstitutionsCountTowardTheLimit(t *testing.T) {
	_, err := Classify(newRoot(t), "for i in {1..200}; do x="+strings.Repeat("$()", 400)+"; done")
	assert.EqualError(t, err, "it does too much")
}
