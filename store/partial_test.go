package store

import (
	"errors"
	"strings"
	"testing"

	"example.com/ledger/stream"
)

// ErrNoSpace and ErrBusy promise that nothing is stored, so the error of a batch that may be stored matches neither.
func TestRetryOnASetDoublesNothing(t *testing.T) {
	for _, cause := range []error{stream.ErrNoSpace, stream.ErrBusy} {
		if err := withoutFalseRetry(cause); !errors.Is(err, cause) {
			t.Errorf("a refusal of the whole batch gives %v", err)
		}
		for want, err := range map[error]error{
			ErrPartial:     partial(cause),
			ErrFateUnknown: withoutFalseRetry(errors.Join(cause, ErrFateUnknown)),
		} {
			if !errors.Is(err, want) || errors.Is(err, cause) || !strings.Contains(err.Error(), cause.Error()) {
				t.Errorf("%q must match %q, and have its cause only as text", err, want)
			}
		}
	}
}
