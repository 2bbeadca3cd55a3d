package tooltest

import (
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool"
)

// forFuzzing also generates messages about records that the search has not reached. The few random
// messages of Check would seldom find anything that way.
func (s *source) forFuzzing() *rapid.Generator[message] {
	if s.forms == nil {
		return s.messages()
	}
	var byTool [][]tool.Call
	var anchors []string
	for _, tested := range s.tools {
		calls := s.probed[tested.Name]
		if len(calls) == 0 {
			continue
		}
		byTool = append(byTool, calls)
		for _, slot := range s.form(calls[0]).slots {
			anchors = append(anchors, slot.choices...)
		}
	}
	if len(anchors) == 0 {
		return s.messages()
	}
	anchors = distinct(anchors)
	probed := rapid.Custom(func(t *rapid.T) tool.Call {
		calls := rapid.SampledFrom(byTool).Draw(t, "tool")
		return rapid.SampledFrom(calls).Draw(t, "call")
	})
	return rapid.Custom(func(t *rapid.T) message {
		// The fuzzer seldom changes the first bytes of an input, so the main choices come later.
		plain := s.messages().Draw(t, "plain")
		calls := rapid.SliceOfN(probed, 2, 8).Draw(t, "calls")
		if rapid.IntRange(0, 3).Draw(t, "kind") == 0 {
			return plain
		}
		anchor := rapid.SampledFrom(anchors).Draw(t, "anchor")
		for i, call := range calls {
			calls[i] = s.refill(t, call, anchor)
		}
		return message{calls: calls}
	})
}

// refill moves a call to the records around the anchor of its message, so that its arguments often
// fit together and the calls often share something.
func (s *source) refill(t *rapid.T, call tool.Call, anchor string) tool.Call {
	f := s.form(call)
	changed := values{}
	anchors := []string{anchor}
	for _, slot := range f.slots {
		// This is how many of the nearest values are candidates. Zero keeps the call's own.
		reach := rapid.SampledFrom([]int{1, 2, 1, 2, 2, 0, maxLikely}).Draw(t, "reach")
		if reach == 0 {
			continue
		}
		choices := f.nearest(slot, anchors...)
		if len(slot.column) > 0 && reach < maxLikely {
			choices = filter(choices, func(choice string) bool { return slot.column[choice] })
		}
		changed[slot] = rapid.SampledFrom(first(reach, choices)).Draw(t, "value")
		anchors = append(anchors, changed[slot])
	}
	return f.call(changed)
}
