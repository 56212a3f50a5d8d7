package tier

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"

	"golang.org/x/time/rate"

	"example.com/ledger/internal/disk"
	"example.com/ledger/tier/bucket"
)

// An object is a segment in the bucket as the file system that package segment opens it on.
// Its header and footer are in the root; all else is fetched when a column is read.
type object struct {
	disk.FS // nil: a segment is opened, described and mapped, and nothing else
	r       *Reader
	e       Entry
	key     string
}

// Open returns the object as a file.
func (o *object) Open(string) (disk.File, error) { return &objectFile{o: o}, nil }

// Stat describes the object.
func (o *object) Stat(string) (disk.Entry, error) {
	return disk.Entry{Name: o.key, Size: o.e.Size, Regular: true}, nil
}

// An objectFile is an object that was opened. It holds nothing.
type objectFile struct {
	disk.File // nil: nobody writes
	o         *object
}

func (f *objectFile) Size() (int64, error) { return f.o.e.Size, nil }
func (f *objectFile) Close() error         { return nil }

// ReadAt reads the header or the footer.
func (f *objectFile) ReadAt(b []byte, off int64) (int, error) {
	e := &f.o.e
	from := e.Size - int64(len(e.Footer))
	switch {
	case off+int64(len(b)) <= int64(len(e.Header)):
		return copy(b, e.Header[off:]), nil
	case off >= from && off+int64(len(b)) <= e.Size:
		return copy(b, e.Footer[off-from:]), nil
	}
	return 0, errors.Join(errors.New("tier: neither header nor footer"), io.ErrUnexpectedEOF)
}

// Map returns the object's bytes: header, footer, and zeros until they are fetched.
func (f *objectFile) Map(n int, _ bool) (disk.Mapping, error) {
	return f.o.r.cache.open(f.o, n)
}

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

// Unthrottled implements bucket.Throttled.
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
