package store

import (
	"context"
	"errors"
	"slices"

	"example.com/ledger/internal/format/producer"
	"example.com/ledger/stream"
)

// ErrPartial means that an append failed in some partitions and succeeded in others. The error has its cause only as
// text, because a retry of the whole batch would store some records twice.
var ErrPartial = producer.ErrPartial

// partial returns the error of a batch of which a part is stored.
func partial(cause error) error {
	masked := &maskedError{error: errors.Join(cause, ErrPartial), shows: []error{ErrPartial}}
	if errors.Is(cause, ErrFateUnknown) {
		masked.shows = append(masked.shows, ErrFateUnknown)
	}
	return masked
}

// A maskedError has the text of an error, and matches only some of the errors that the original does.
type maskedError struct {
	error
	shows []error
}

func (e *maskedError) Unwrap() []error { return e.shows }

// uncertain lists the errors after which a batch may be stored.
var uncertain = []error{ErrFateUnknown, stream.ErrPoisoned, context.Canceled, context.DeadlineExceeded}

// withoutFalseRetry keeps the error of a batch that may be stored from matching stream.ErrNoSpace or stream.ErrBusy,
// which promise that a retry is safe.
func withoutFalseRetry(err error) error {
	if !errors.Is(err, stream.ErrNoSpace) && !errors.Is(err, stream.ErrBusy) {
		return err
	}
	shows := slices.DeleteFunc(slices.Clone(uncertain), func(kind error) bool { return !errors.Is(err, kind) })
	if len(shows) == 0 {
		return err
	}
	return &maskedError{error: err, shows: shows}
}
