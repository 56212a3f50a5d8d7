package disk

import (
	"errors"
	"time"
)

// Briefly is OS for a caller that keeps its locks for a few disk operations only. On Linux, others who
// want such a lock wait up to ten seconds for it instead of failing with ErrLocked. Its own Lock never waits.
func Briefly() FS { return osFS{brief: true} }

// lockAfterBrief is lockDir, but waits for a holder that came through Briefly.
func lockAfterBrief(dir string) (*dirLock, error) {
	for began := time.Now(); ; time.Sleep(lockPollMax) {
		l, err := lockDir(dir)
		if !errors.Is(err, ErrLocked) || time.Since(began) > lockPatience {
			return l, err
		}
		if !heldBriefly(dir) {
			return lockDir(dir) // it may have been released just now
		}
	}
}
