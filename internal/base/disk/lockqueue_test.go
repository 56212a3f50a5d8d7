package disk

import (
	"errors"
	"io"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
)

// A slowLock is busy for a number of attempts.
type slowLock struct {
	FS
	mu   sync.Mutex
	busy int
}

func (s *slowLock) Lock(string) (io.Closer, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.busy--; s.busy >= 0 {
		return nil, ErrLocked
	}
	return io.NopCloser(nil), nil
}

// TestLockQueue lets a waiter stay in the queue beyond its patience, while the one before it gets the lock.
func TestLockQueue(t *testing.T) {
	const patience = time.Millisecond
	dir, lock, done := t.TempDir(), &slowLock{busy: 3}, make(chan error)
	ahead := joinLockQueue(dir)
	go func() {
		_, err := lockWait(lock, dir, patience)
		done <- err
	}()
	poll.Until(t, "the waiter is in the queue", func() bool {
		lockQueues.Lock()
		defer lockQueues.Unlock()
		return ahead.members > 1
	})
	time.Sleep(2 * patience)                // any longer time serves as well
	ahead.moved = time.Now().Add(time.Hour) // however slow the machine is
	ahead.leave()
	if err := <-done; err != nil {
		t.Errorf("in a queue that moves: %v", err)
	}
	if _, err := lockWait(&slowLock{busy: 1 << 30}, dir, patience); !errors.Is(err, ErrLocked) {
		t.Errorf("behind a stuck holder: %v", err)
	}
}
