//go:build !portable

package bell

import (
	"math"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Supported reports whether this system can sleep on shared memory.
const Supported = true

// The operations of futex(2), without FUTEX_PRIVATE_FLAG, so that they work between processes.
const (
	futexWait = 0
	futexWake = 1
)

// Sleep blocks until the first ring after Register returned ticket, or until the timeout. It may also wake spuriously.
// It occupies an OS thread. The bell may be mapped read-only. An error means that the futex call was refused.
func (b *Bell) Sleep(ticket uint32, timeout time.Duration) error {
	limit := unix.NsecToTimespec(timeout.Nanoseconds())
	_, _, errno := unix.Syscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&b.word)), futexWait, uintptr(ticket),
		uintptr(unsafe.Pointer(&limit)), 0, 0)
	switch errno {
	case 0, unix.EAGAIN, unix.EINTR, unix.ETIMEDOUT:
		return nil
	}
	return errno
}

// wake wakes all threads that sleep on word. It ignores errors, because sleepers have a timeout.
func wake(word *uint32) {
	_, _, _ = unix.RawSyscall(unix.SYS_FUTEX, uintptr(unsafe.Pointer(word)), futexWake, math.MaxInt32)
}
