//go:build !portable

package parallel

import (
	"time"

	"golang.org/x/sys/unix"
)

// yieldThread lets the threads run that wait for this core. A sync wakes several in turn, some of them bound to a
// core, and Linux can leave each behind a busy thread until its next tick, which is up to 4 ms away.
//
// The call is raw, because the runtime would otherwise move the processor to another thread, and wake that one too.
func yieldThread() {
	_, _, _ = unix.RawSyscall(unix.SYS_SCHED_YIELD, 0, 0, 0) // it cannot fail
}

// restThread sleeps in the kernel, because time.Sleep can take a millisecond.
func restThread(d time.Duration) {
	_ = unix.Nanosleep(new(unix.NsecToTimespec(int64(d))), nil) // a signal only shortens it
}
