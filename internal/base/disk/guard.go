package disk

import (
	"errors"
	"runtime"
	"runtime/debug"

	"example.com/ledger/internal/base/lease"
)

// Guard runs f and turns a memory fault in it, such as the touching of a mapped
// page that its file no longer has or that the disk can't read, into an error
// that is ErrFault and names the file. It holds for f's own goroutine, not
// for goroutines that f starts. A panic with lease.ErrStale is returned as an error, too.
// Any other panic propagates.
//
// After a fault whatever f was doing is half done: f must hold no lock that
// isn't released by a defer.
func Guard(f func() error) (err error) {
	old := debug.SetPanicOnFault(true)
	done := false
	defer func() {
		debug.SetPanicOnFault(old)
		if !done {
			err = Fault(recover())
		}
	}()
	err = f()
	done = true
	return err
}

// Fault returns Guard's error for the result of recover, or continues the panic.
func Fault(recovered any) error {
	switch r := recovered.(type) {
	case nil: // runtime.Goexit
		return nil
	case interface {
		runtime.Error
		Addr() uintptr
	}:
		return faultAt(r.Addr())
	case error:
		if errors.Is(r, lease.ErrStale) {
			return r
		}
	}
	panic(recovered)
}
