package stream

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/sim"
)

// An append that waits for a journal must learn of a failed seal, even if a sync was running then.
func TestStalledAppendOutlivesSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, s := onSim(t, Os, 4)
		defer s.Close()
		d.SetHook(func(op sim.Op) error {
			if strings.HasSuffix(op.Path, ".seg"+disk.TempSuffix) {
				return syscall.ENOSPC
			}
			return nil
		})
		batch := make([]byte, 4*s.width)
		for range JournalsMin {
			if _, _, err := s.Append(batch); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		release, failed := make(chan struct{}), make(chan error, 1)
		s.onSync = func(time.Duration) { <-release }
		go func() { _ = s.Sync() }() // only its timing matters
		synctest.Wait()
		go func() {
			_, _, err := s.Append(batch)
			failed <- err
		}()
		synctest.Wait()
		close(release)
		if synctest.Wait(); len(failed) == 0 || !errors.Is(<-failed, syscall.ENOSPC) {
			t.Error("the append did not fail with ENOSPC when the sync ended")
		}
	})
}
