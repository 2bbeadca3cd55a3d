package link

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestStandInsForNaNAreLimited(t *testing.T) {
	atLimit := "[" + strings.Repeat("NaN,", maxNaN)
	assert.True(t, json.Valid(protectNaN([]byte(atLimit+"0]"))))
	assert.False(t, json.Valid(protectNaN([]byte(atLimit+"NaN]"))))
}
