package disk

import (
	"errors"
	"runtime"
	"runtime/debug"

	"example.com/ledger/internal/lease"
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
		if done {
			return
		}
		switch r := recover().(type) {
		case nil: // runtime.Goexit
		case interface {
			runtime.Error
			Addr() uintptr
		}:
			err = faultAt(r.Addr())
		case error:
			if !errors.Is(r, lease.ErrStale) {
				panic(r)
			}
			err = r
		default:
			panic(r)
		}
	}()
	err = f()
	done = true
	return err
}
