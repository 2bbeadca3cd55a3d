package main

import (
	"errors"
	"log"
	"runtime/debug"
)

// recoverAndLog is deferred in each function that exec calls with the host's tools, hooks or policy.
// It logs a panic, and turns it into an error without the panic's value, which can hold a secret.
//
// A case for [exec.PanicError] in answer would not do. A panic in approve or in a hook arrives there
// as a refusal, and one after the grace period does not arrive at all.
func recoverAndLog(err *error) {
	value := recover()
	if value != nil {
		log.Printf("panic: %v\n%s", value, debug.Stack())
		*err = errors.New("there was a crash, which may have had an effect")
	}
}
