package parallel

import (
	"sync/atomic"
	"time"
)

// appendMemory is how long after an append the next one is expected.
const appendMemory = time.Second

var processStart = time.Now()

// Now returns the time since the start of the process, which fits a word. Only a test's clock shows a negative one.
func Now() time.Duration { return time.Since(processStart) }

// A Clock knows when the last append was. Its zero value knows of none.
type Clock struct{ last atomic.Int64 }

// Synced has the appends for which a caller of this process has waited for a disk or a quorum.
var Synced Clock

// Note records an append. It writes once per millisecond at most, so that processors do not contend for the word.
func (c *Clock) Note(now time.Duration) {
	last := time.Duration(c.last.Load())
	isFirst := last == 0 && now > 0
	if isFirst || now-last >= time.Millisecond {
		c.last.Store(int64(now))
	}
}

// IsWithin reports whether the last append was less than memory ago, which is at most a second.
func (c *Clock) IsWithin(now, memory time.Duration) bool {
	last := c.last.Load()
	ago := now - time.Duration(last)
	if last != 0 && ago >= appendMemory {
		c.last.CompareAndSwap(last, 0) // so that IsRecent need not read the time
	}
	return last != 0 && now >= 0 && ago < memory
}

// IsRecent reports whether another append is expected.
func (c *Clock) IsRecent() bool { return c.last.Load() != 0 && c.IsWithin(Now(), appendMemory) }
