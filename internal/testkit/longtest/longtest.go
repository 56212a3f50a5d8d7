// Package longtest chooses between the quick and the long form of a test. The long form has more seeds or
// cases and the same assertions. It runs if LEDGER_LONG_TESTS is not empty, as in make test-long.
//
// Call these functions from a test, not from an initializer, so that Go's test cache sees the variable.
package longtest

import (
	"iter"
	"os"
	"strconv"
	"testing"
)

const (
	variable = "LEDGER_LONG_TESTS"
	// turnVariable has a number that differs from run to run, such as the count of commits. The longest tests then
	// run only one of their shares.
	turnVariable = "LEDGER_LONG_TURN"
	shares       = 3
)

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

// Due reports whether the nth of the cases that only the long form has is in this run's share.
func Due(n int) bool {
	turn, err := strconv.Atoi(os.Getenv(turnVariable))
	return err != nil || (n+turn)%shares == 0
}

// Seeds yields the numbers below quick, and in the long form also those below long that are due. A share has runs of
// consecutive seeds, because tests choose their cases by remainders.
func Seeds(quick, long int) iter.Seq[int] {
	const run = 100
	return func(yield func(int) bool) {
		for seed := range Pick(quick, long) {
			if (seed < quick || Due(seed/run)) && !yield(seed) {
				return
			}
		}
	}
}
