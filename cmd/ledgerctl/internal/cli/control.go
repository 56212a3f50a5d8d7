package cli

import (
	"errors"

	"example.com/ledger/control"
)

// lockedHint says what to do where another process has the stream open.
func lockedHint(err error) string {
	if errors.Is(err, control.ErrUnanswered) || errors.Is(err, control.ErrUnsupported) {
		return "stop that program, or have it call Seal, Retain or Alter itself or open the stream with control.Serve"
	}
	return "wait for the other writer, or stop it; reads, seal, retain and alter work while it runs"
}
