package cli

import (
	"errors"

	"example.com/ledger/control"
)

// controlHelp says how a verb that changes a stream works while that is written.
const controlHelp = `A stream that is being written is changed by the process that has it open, which
ledgerctl asks: its own append, import and serve take requests, and so do
programs that open the stream with control.Serve.`

// lockedHint says what to do where another process has the stream open.
func lockedHint(err error) string {
	if errors.Is(err, control.ErrUnanswered) || errors.Is(err, control.ErrUnsupported) {
		return "do it from that program (stream.Stream has Seal, Retain and Alter), let it open the stream with control.Serve, or stop it"
	}
	return "wait for the other writer, or stop it; reading verbs work alongside it, and so do seal, retain and alter"
}
