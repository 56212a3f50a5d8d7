package disk

import (
	"errors"
	"fmt"
	"io"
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
