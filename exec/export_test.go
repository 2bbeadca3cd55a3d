package exec

import "github.com/keywave-go/keywave/exec/internal/permit"

// WaitsInGraph returns how many waits the graph of waits has.
func WaitsInGraph() int { return permit.Waits() }

// NewInOrder is the default admission of EachApproved.
var NewInOrder = newInOrder
