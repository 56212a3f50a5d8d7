package tier

import (
	"os"
	"sync"
	"testing"
)

// Opening a cache removes abandoned ones, and must not take one that is being opened for abandoned.
func TestCachesOpenConcurrently(t *testing.T) {
	parent := t.TempDir()
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for range 100 {
				c, err := OpenCache(parent, 0)
				if err != nil {
					t.Error(err)
					return
				}
				if _, err := os.Stat(c.dir); err != nil {
					t.Error(err)
				}
				if err := c.Close(); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
}
