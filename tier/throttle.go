package tier

import (
	"cmp"
	"context"
	"math"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/tier/bucket"
	"golang.org/x/time/rate"
)

// paced is content whose readers give way to appends. Reading and hashing would keep a processor busy for
// milliseconds otherwise, and appends whose syncs have ended wait for it.
type paced struct{ bucket.Content }

func (c paced) ReadAt(b []byte, off int64) (int, error) {
	disk.PaceMemory(len(b))
	return c.Content.ReadAt(b, off)
}

// throttled is content that is read no faster than the Tier may upload.
type throttled struct {
	bucket.Content
	t   *Tier
	ctx context.Context
}

// Unthrottled lets package bucket read the content without the limit.
func (c *throttled) Unthrottled() bucket.Content { return c.Content }

func (c *throttled) ReadAt(b []byte, off int64) (int, error) {
	if o := &c.t.o; o.pace != nil && o.Bandwidth == 0 {
		o.pace(c.ctx, len(b))
	}
	for left := len(b); left > 0; left -= c.t.limiter.Burst() {
		if err := c.t.limiter.WaitN(c.ctx, min(left, c.t.limiter.Burst())); err != nil {
			return 0, cmp.Or(c.ctx.Err(), context.DeadlineExceeded) // WaitN fails ahead of a deadline
		}
	}
	return c.Content.ReadAt(b, off)
}

// newLimiter limits all uploads of a Tier, with bursts of 10 ms. Zero means no limit.
func newLimiter(bytesPerSecond int64) *rate.Limiter {
	if bytesPerSecond <= 0 {
		return rate.NewLimiter(rate.Inf, math.MaxInt32)
	}
	return rate.NewLimiter(rate.Limit(bytesPerSecond), int(min(bytesPerSecond/100+1, math.MaxInt32)))
}
