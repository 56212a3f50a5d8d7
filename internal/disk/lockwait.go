package disk

import (
	"errors"
	"io"
	"time"
)

// How long LockWait waits, and how often it tries: nothing signals that a lock is
// free.
const (
	lockPatience = 10 * time.Second
	lockPollMin  = 50 * time.Microsecond
	lockPollMax  = 5 * time.Millisecond
)

// LockWait takes the lock of a directory that everybody holds for a moment only,
// in whatever process: to read a file and write it back, say. It waits for the
// others, and returns ErrLocked after ten seconds in which no waiter of this process got it.
func LockWait(fsys FS, dir string) (io.Closer, error) { return lockWait(fsys, dir, lockPatience) }

func lockWait(fsys FS, dir string, patience time.Duration) (io.Closer, error) {
	l, err := fsys.Lock(dir)
	if !errors.Is(err, ErrLocked) {
		return l, err
	}
	began, q := time.Now(), joinLockQueue(dir)
	defer q.leave()
	if q.moved.After(began) {
		began = q.moved
	}
	for wait := lockPollMin; ; wait = min(2*wait, lockPollMax) {
		if l, err = fsys.Lock(dir); err == nil {
			q.moved = time.Now()
		}
		if !errors.Is(err, ErrLocked) || time.Since(began) > patience {
			return l, err
		}
		time.Sleep(wait)
	}
}
