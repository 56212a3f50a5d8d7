// Package longtest chooses between the quick and the long form of a test. The long form has more seeds or
// cases and the same assertions. It runs if LEDGER_LONG_TESTS is not empty, as in make test-long.
//
// Call these functions from a test, not from an initializer, so that Go's test cache sees the variable.
package longtest

import (
	"os"
	"testing"
)

const variable = "LEDGER_LONG_TESTS"

// Enabled reports whether the long forms run.
func Enabled() bool { return os.Getenv(variable) != "" }

// Pick returns the value for the form that runs.
func Pick[T any](quick, long T) T {
	if Enabled() {
		return long
	}
	return quick
}

// Only skips the test unless the long forms run.
func Only(t testing.TB) {
	t.Helper()
	if !Enabled() {
		t.Skip("set " + variable + "=1, or run make test-long")
	}
}
