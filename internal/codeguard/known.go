package codeguard

import (
	"context"
	"errors"
	"math"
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

// NoCode stands for a string that has none. Every field stores it as all ones.
const NoCode = math.MaxUint64

type noCodeKey struct{}

// OrNoCode is OnlyKnown, except that an unknown string is encoded as NoCode.
func OrNoCode(ctx context.Context) context.Context {
	return context.WithValue(OnlyKnown(ctx), noCodeKey{}, true)
}

// IsOrNoCode reports whether ctx comes from OrNoCode.
func IsOrNoCode(ctx context.Context) bool { return ctx.Value(noCodeKey{}) != nil }
