package disk

import (
	"errors"
	"slices"
	"syscall"

	"example.com/ledger/internal/errno"
)

// Exhausted reports whether the process or the system has run out of descriptors or memory. Such an error says
// nothing about the file, and the operation can be repeated later.
func Exhausted(err error) bool {
	return slices.ContainsFunc(exhaustedErrnos, func(errno syscall.Errno) bool { return errors.Is(err, errno) })
}

// Unanswered reports whether the system could not say what a file holds, or whether it exists.
func Unanswered(err error) bool { return errno.Is(err, syscall.EIO) || Exhausted(err) }

// FromSystem reports whether a system call failed, as opposed to a check of what it returned. Bytes that could not
// be read are not known to be corrupt.
func FromSystem(err error) bool {
	return errors.As(err, new(syscall.Errno)) || errors.Is(err, ErrFault)
}
