// Package poll lets a test wait for a state that has no notification, instead of waiting for time to pass.
package poll

import (
	"errors"
	"runtime/pprof"
	"strings"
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

// BlockedOnMutex reports whether a goroutine waits for a sync.Mutex somewhere below function, which is named as in a
// stack trace: "stream.(*Stream).Close". That shows that a call waits, and has not merely been slow so far.
// testing/synctest can tell the same of channels and conditions, but not of mutexes.
func BlockedOnMutex(function string) bool {
	const asInAPanic = 2
	var stacks strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&stacks, asInAPanic) // a Builder returns no error
	for stack := range strings.SplitSeq(stacks.String(), "\n\n") {
		state, frames, _ := strings.Cut(stack, "\n")
		if strings.Contains(state, "[sync.Mutex.Lock") && strings.Contains(frames, function+"(") {
			return true
		}
	}
	return false
}
