//go:build !unix

package descriptors

import (
	"errors"
	"os"
	"syscall"
)

// Reserve does nothing: the standard handles of Windows have no fixed numbers.
func Reserve() {}

// IsStandard reports false.
func IsStandard(syscall.Conn) bool { return false }

func duplicate(*os.File) (*os.File, error) { return nil, errors.ErrUnsupported }
