// Package poll lets a test wait for a state that has no notification, instead of waiting for time to pass.
package poll

import (
	"errors"
	"testing"
	"time"
)

const (
	// Patience is how long a test waits for something that must happen. Only a failing test waits this long, so it
	// allows for an overloaded machine.
	Patience = 2 * time.Minute

	// The pause doubles, so that a quick change is seen at once and a slow one costs little CPU time.
	firstPause   = 50 * time.Microsecond
	longestPause = 10 * time.Millisecond
)

var errNotReached = errors.New("the state was not reached")

// Until returns when reached reports true, and fails the test after Patience. what describes the state.
// Call it from the test's own goroutine.
func Until(t testing.TB, what string, reached func() bool) {
	t.Helper()
	UntilNil(t, what, func() error {
		if !reached() {
			return errNotReached
		}
		return nil
	})
}

// UntilNil is Until for a check that can say what is missing. A failure shows its last error.
func UntilNil(t testing.TB, what string, check func() error) {
	t.Helper()
	deadline := time.Now().Add(Patience)
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		// The clock is read first, so that a process that was suspended checks once more before it fails.
		late := time.Now().After(deadline)
		err := check()
		if err == nil {
			return
		}
		if late {
			t.Fatalf("timed out after %v: %s: %v", Patience, what, err)
		}
		time.Sleep(pause)
	}
}
