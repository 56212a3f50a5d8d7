package records

import (
	"context"
	"errors"
	"io"
	"time"
)

// commitWaitMax limits how long a record waits to share a dictionary write with later ones.
const commitWaitMax = 10 * time.Second

// A Batcher cuts input into batches, and commits their dictionary entries before each is appended.
type Batcher struct {
	Width    int           // of a record, in bytes
	Size     int           // of a batch, in records
	Full     bool          // wait for a full batch when the input pauses
	Linger   time.Duration // if not 0, the age at which an unfinished batch is appended
	Encoder  *Encoder      // nil if the input has no strings
	Interner Interner
	Append   func(ctx context.Context, rows []byte, lines []int) error

	rows       []byte // waiting
	lines      []int
	commitTime time.Duration // of the previous commit
}

// Run appends until the input ends or fails. It only passes ctx on.
func (b *Batcher) Run(ctx context.Context, in *Prefetcher) error {
	var timeout <-chan time.Time
	for {
		select {
		case <-timeout:
			timeout = nil
			n := len(b.lines)
			if b.Linger == 0 && b.Full {
				n -= n % b.Size
			}
			if err := b.flush(ctx, n); err != nil {
				return err
			}
		case c := <-in.C:
			b.rows, b.lines = append(b.rows, c.Rows...), append(b.lines, c.Lines...)
			if n := b.due(c); n > 0 {
				timeout = nil
				if err := b.flush(ctx, n); err != nil {
					return err
				}
			}
			in.Free(c)
			if c.Err == io.EOF {
				return nil
			}
			if c.Err != nil {
				return c.Err
			}
			if timeout == nil && len(b.lines) > 0 {
				timeout = b.timer()
			}
		}
	}
}

// timer fires when the waiting records are due. It is nil if they wait for a full batch.
func (b *Batcher) timer() <-chan time.Time {
	switch {
	case b.Linger > 0:
		return time.After(b.Linger)
	case len(b.lines) >= b.Size || !b.Full:
		return time.After(b.commitTime)
	}
	return nil
}

// due returns how many waiting records to append after c has arrived. A commit rewrites the whole
// dictionary, so records wait until they number half its entries. That keeps the total time linear.
func (b *Batcher) due(c Chunk) int {
	n, paused := len(b.lines), len(c.Lines) < b.Size
	switch {
	case c.Err == io.EOF || errors.Is(c.Err, context.Canceled):
		return n
	case c.Err == nil && b.Encoder != nil && n < b.Encoder.learned()/2:
		return 0 // until the timer fires
	case c.Err == nil && paused && b.Linger == 0 && !b.Full:
		return n
	}
	return n - n%b.Size
}

// flush appends the first n waiting records.
func (b *Batcher) flush(ctx context.Context, n int) error {
	if b.Encoder != nil {
		begin := time.Now()
		if err := b.Encoder.Commit(ctx, b.Interner, b.rows[:n*b.Width]); err != nil {
			return err
		}
		b.commitTime = min(time.Since(begin), commitWaitMax)
	}
	for from := 0; from < n; from += b.Size {
		to := min(n, from+b.Size)
		if err := b.Append(ctx, b.rows[from*b.Width:to*b.Width], b.lines[from:to]); err != nil {
			return err
		}
	}
	b.rows, b.lines = append(b.rows[:0], b.rows[n*b.Width:]...), append(b.lines[:0], b.lines[n:]...)
	return nil
}
