package codeguard

import (
	"context"
	"errors"
)

// ErrUnknown means that a string has no code, and OnlyKnown forbids giving it one.
var ErrUnknown = errors.New("no stored record has the string")

type onlyKnownKey struct{}

// OnlyKnown returns a context in which encoding looks strings up and changes no dictionary. The rows are for
// comparing, and must not be appended.
func OnlyKnown(ctx context.Context) context.Context {
	return context.WithValue(ctx, onlyKnownKey{}, true)
}

// IsOnlyKnown reports whether ctx comes from OnlyKnown.
func IsOnlyKnown(ctx context.Context) bool { return ctx.Value(onlyKnownKey{}) != nil }
