// Package errno recognizes the system's errors on every platform. On Windows, the constants of package syscall, such
// as ECONNREFUSED, are invented numbers that no call returns.
package errno

import (
	"errors"
	"slices"
	"syscall"
)

// Is reports whether err is the POSIX error, or one that the system returns in its place.
func Is(err error, posix syscall.Errno) bool {
	matches := func(number syscall.Errno) bool { return errors.Is(err, number) }
	return matches(posix) || slices.ContainsFunc(native[posix], matches)
}
