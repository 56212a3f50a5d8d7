// Package evidence makes deliberate changes to a stream detectable by someone who does not trust its operator.
//
// The records are the leaves of an RFC 9162 Merkle tree. A second tree, the audit log, holds what gives them
// meaning (schemas and dictionary strings) and every administrative action. A Checkpoint is a signed note with
// the size and root of both. Anyone with one can later check the whole stream against it (Log.Verify), or check
// a Proof of one record without the stream. An Anchor keeps checkpoints out of the operator's reach. Without
// one, anyone who controls the disk and the signer can rewrite history.
//
// Enable starts the evidence of a stream, and Serve signs checkpoints in the background of its writer.
// docs/evidence.md is the guide, and docs/spec/format-evidence.md has the formats.
package evidence

import (
	"errors"
	"fmt"
)

// Errors, for errors.Is.
var (
	// ErrTampered means that a stream or a proof contradicts a signed checkpoint. A restore that lost
	// signed records looks the same.
	ErrTampered = errors.New("evidence: tampering or rollback detected")
	// ErrSignature means that a checkpoint has no valid signature by any of the given keys.
	ErrSignature = errors.New("evidence: no valid signature")
	// ErrMalformed means that a key, checkpoint or proof cannot be parsed.
	ErrMalformed = errors.New("evidence: malformed input")
	// ErrKey means that there is no key that may sign for the stream.
	ErrKey = errors.New("evidence: no authorized signing key")
	// ErrDisabled means that the stream has no tamper evidence.
	ErrDisabled = errors.New("evidence: not enabled for this stream; run ledgerctl evidence init")
	// ErrNotSigned means that a checkpoint does not cover the records in question.
	ErrNotSigned = errors.New("evidence: not covered by the checkpoint")
	// ErrAnchor means that an anchor could not be read or written.
	ErrAnchor = errors.New("evidence: the anchor failed")
)

func tampered(format string, a ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrTampered}, a...)...)
}

// A rangeError is an error about some records.
type rangeError struct {
	error
	records Range
}

func (e rangeError) Unwrap() error { return e.error }

func malformed(format string, a ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrMalformed}, a...)...)
}
