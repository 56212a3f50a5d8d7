package stream

import (
	"errors"
	"slices"
	"syscall"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/errno"
)

// isFatal reports whether err must end a directory scan. For a writer, every error is fatal. A reader skips the file
// instead, unless the error is ErrVersion or a lack of system resources.
func (d *dirState) isFatal(err error) bool {
	return d.alone || errors.Is(err, ErrVersion) || disk.Exhausted(err)
}

// hasReadErrors reports whether reading any file failed with an I/O error or a memory fault, which may be transient.
func (d *dirState) hasReadErrors() bool {
	failed := func(err error) bool { return errno.Is(err, syscall.EIO) || errors.Is(err, ErrFault) }
	badFailed := func(b badFile) bool { return failed(b.err) }
	return failed(d.dropsErr) || slices.ContainsFunc(d.unread, failed) || slices.ContainsFunc(d.bad, badFailed)
}
