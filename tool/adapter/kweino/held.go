package kweino

import (
	"context"
	"errors"
	"slices"

	"github.com/cloudwego/eino/adk"
	"github.com/cloudwego/eino/compose"
)

// Held is the info of the interrupt of a call that only waits for another interrupted call. It is
// not a question, so skip it when you ask the user. An answer to it has no effect.
const Held = "keywave: this call waits for an earlier call that was interrupted"

// heldSegment has a type of its own, which eino's agents omit from the addresses that they report.
var heldSegment = compose.AddressSegment{Type: "keywave", ID: "held"}

// heldInterrupt returns the interrupt of a held call.
//
// On a resume, eino tells a tool that it is a target if any interrupt lies below its address, and
// the tool can take that for an approval. So this address branches off before the tool's segment.
// It still ends with that segment and "keywave", because hosts find the call's name and ID there.
func heldInterrupt(ctx context.Context) error {
	toolIndex := len(compose.GetCurrentAddress(ctx)) - 1
	belowTool := compose.AppendAddressSegment(ctx, compose.AddressSegmentTool, "keywave")
	err := compose.Interrupt(belowTool, Held)
	if signal, ok := errors.AsType[*adk.InterruptSignal](err); ok {
		signal.Address = slices.Insert(signal.Address, toolIndex, heldSegment)
	}
	return err
}
