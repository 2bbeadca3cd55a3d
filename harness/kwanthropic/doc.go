// Package kwanthropic lets the agent of package harness use Claude, through version 1 of
// Anthropic's SDK.
//
// It behaves as version 2 of this package describes, with these differences:
//
//   - Nothing limits how long the server may stay silent, so give the turn's context a deadline. The
//     error of that deadline names no earlier failure.
//   - It retries only for a few seconds, so a longer overload ends the turn.
//   - A single rejection can leave out files that the API has accepted before.
//   - A schema with anyOf, oneOf or allOf at the top is sent as it is, and Anthropic refuses it.
//   - If a gateway cuts streamed arguments within an emoji, the call runs with U+FFFD for each half.
//   - A refusal has no error value of its own.
//
// Deprecated: Use [github.com/keywave-go/keywave/harness/kwanthropic/v2], which is for version 2 of
// the SDK, and continues the same session logs. This version keeps working, but gets no more fixes.
package kwanthropic
