package disk

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"time"
)

// A LockedError names the process that has a stream open for writing. errors.Is finds
// ErrLocked in it.
type LockedError struct {
	Dir     string
	PID     int    // 0 where the system doesn't tell
	Program string // its name; "" where that isn't known
}

// Error names the process.
func (e *LockedError) Error() string {
	switch {
	case e.PID == 0:
		return fmt.Sprintf("%v: %s", ErrLocked, e.Dir)
	case e.Program == "":
		return fmt.Sprintf("%v: process %d has %s open", ErrLocked, e.PID, e.Dir)
	}
	return fmt.Sprintf("%v: process %d (%s) has %s open", ErrLocked, e.PID, e.Program, e.Dir)
}

// Unwrap lets errors.Is find ErrLocked.
func (e *LockedError) Unwrap() error { return ErrLocked }

// LockStream takes the writer's lock of a directory, or says who has it.
func LockStream(fsys FS, dir string) (io.Closer, error) {
	lock, err := fsys.Lock(dir)
	if !errors.Is(err, ErrLocked) {
		return lock, err
	}
	pid, program := Holder(dir)
	return nil, &LockedError{Dir: dir, PID: pid, Program: program}
}

// LockShared is the Lock of OS for callers that may hold the lock together.
func LockShared(dir string) (io.Closer, error) {
	lock, err := shareDir(dir)
	if err != nil {
		return nil, Classify(err)
	}
	return lock, nil
}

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

// A lockQueue orders the goroutines that wait for one directory's lock. Only the first polls, so that
// none starves and a long queue is not mistaken for a stuck holder.
type lockQueue struct {
	dir     string
	members int // under lockQueues

	first sync.Mutex
	moved time.Time // when a member last got the lock; under first
}

var lockQueues = struct {
	sync.Mutex
	byDir map[string]*lockQueue
}{byDir: map[string]*lockQueue{}}

// joinLockQueue returns when the caller is first in the queue.
func joinLockQueue(dir string) *lockQueue {
	lockQueues.Lock()
	q := lockQueues.byDir[dir]
	if q == nil {
		q = &lockQueue{dir: dir}
		lockQueues.byDir[dir] = q
	}
	q.members++
	lockQueues.Unlock()
	q.first.Lock()
	return q
}

func (q *lockQueue) leave() {
	q.first.Unlock()
	lockQueues.Lock()
	defer lockQueues.Unlock()
	if q.members--; q.members == 0 {
		delete(lockQueues.byDir, q.dir)
	}
}

// Briefly is OS for a caller that keeps its locks for a few disk operations only. On Linux, others who
// want such a lock wait up to ten seconds for it instead of failing with ErrLocked. Its own Lock never waits.
func Briefly() FS { return osFS{brief: true} }

// lockAfterBrief is lockDir, but waits for a holder that came through Briefly.
func lockAfterBrief(dir string) (*dirLock, error) {
	for began := time.Now(); ; time.Sleep(lockPollMax) {
		l, err := lockDir(dir)
		if !errors.Is(err, ErrLocked) || time.Since(began) > lockPatience {
			return l, err
		}
		if !heldBriefly(dir) {
			return lockDir(dir) // it may have been released just now
		}
	}
}
