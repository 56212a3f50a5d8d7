package stream

import (
	"errors"
	"slices"
	"syscall"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/errno"
)

// isFatal reports whether a scan cannot continue without a file. A reader can, if the error is about that file.
func (d *dirState) isFatal(err error) bool {
	return d.alone || errors.Is(err, ErrVersion) || disk.Exhausted(err)
}

// hasReadErrors reports whether the system failed to read a file, which it may not do the next time.
func (d *dirState) hasReadErrors() bool {
	failed := func(err error) bool { return errno.Is(err, syscall.EIO) || errors.Is(err, ErrFault) }
	badFailed := func(b badFile) bool { return failed(b.err) }
	return failed(d.dropsErr) || slices.ContainsFunc(d.unread, failed) || slices.ContainsFunc(d.bad, badFailed)
}
