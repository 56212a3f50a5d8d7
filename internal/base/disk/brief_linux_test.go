//go:build !portable

package disk

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestLockWaitsOnlyForBriefHolders(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) { // its clock moves only by sleeping
		brief, err := Briefly().Lock(dir)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := OS().Lock(dir); !errors.Is(err, ErrLocked) {
			t.Fatalf("a brief holder that never ends: %v", err)
		}
		time.AfterFunc(time.Second, func() { _ = brief.Close() })
		lock, err := OS().Lock(dir)
		if err != nil {
			t.Fatalf("after a brief holder: %v", err)
		}
		defer lock.Close()
		synctest.Wait() // the brief holder may still be in Close, which removes its mark last
		began := time.Now()
		for _, fsys := range []FS{Briefly(), OS()} {
			if _, err := fsys.Lock(dir); !errors.Is(err, ErrLocked) || time.Since(began) != 0 {
				t.Errorf("an ordinary holder: %v after %v", err, time.Since(began))
			}
		}
	})
}
