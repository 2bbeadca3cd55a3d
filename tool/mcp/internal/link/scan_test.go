package link

import (
	"strings"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTooManyValuesAreNotDecoded(t *testing.T) {
	const limit = "has more than 1000000 JSON values"
	many := "[" + strings.Repeat("0,", maxValues) + "0]"
	assert.Nil(t, Member[[]int]([]byte(many)))

	_, bad := frame{data: []byte(many), size: len(many), limit: MaxDecoded}.parse()
	require.NotNil(t, bad, "a batch")
	assert.Equal(t, limit, bad.problem)

	packet, relayed := parse([]byte(`{"jsonrpc":"2.0","id":1,"result":` + many + `}`))
	require.True(t, relayed)
	c := &sdkConnection{reader: Reader{Peer: TheServer, Warn: func(string) {}}}
	response, isResponse := c.decode(packet.Messages[0]).(*jsonrpc.Response)
	require.True(t, isResponse)
	assert.ErrorContains(t, response.Error, "the answer "+limit)
}

func TestOnlyNaNOutsideOfStringsIsReplaced(t *testing.T) {
	replaced := withoutNaN([]byte(`["\\",NaN,"\"NaN",-Infinity,-1,Infinity,"NaN`))
	assert.Equal(t, `["\\",null,"\"NaN",null,-1,null,"NaN`, string(replaced))
}
