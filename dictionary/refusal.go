package dictionary

import (
	"errors"
	"fmt"

	"example.com/ledger/internal/disk"
	"example.com/ledger/stream"
)

// Refusal makes the reason why a string gets no code a stream.ErrOption. It leaves out that error's words, because the
// caller has given no option.
func (internalAPI) Refusal(reason error) error {
	return disk.Sentinel(reason.Error(), errors.Join(stream.ErrOption, reason))
}

// Full returns the reason for a field whose codes are all in use.
func (internalAPI) Full(field string, highest uint64) error { return errFull(field, highest) }

func errFull(field string, highest uint64) error {
	return fmt.Errorf("the dictionary of %s is full: the field holds codes up to %d; widen it", field, highest)
}
