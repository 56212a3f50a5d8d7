package records

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"example.com/ledger/internal/engine/codeguard"
)

// A Batcher cuts input into batches, and commits their dictionary entries before each is appended.
type Batcher struct {
	Width    int           // of a record, in bytes
	Size     int           // of a batch, in records
	Full     bool          // wait for a full batch when the input pauses
	Linger   time.Duration // if not 0, the age at which an unfinished batch is appended
	Encoder  *Encoder      // nil if the input has no strings
	Interner Interner
	Append   func(ctx context.Context, rows codeguard.Rows, lines []int) error

	rows  []byte // waiting
	lines []int
}

// Run appends until the input ends or fails. It only passes ctx on.
func (b *Batcher) Run(ctx context.Context, in *Prefetcher) error {
	var timeout <-chan time.Time
	for {
		select {
		case <-timeout:
			timeout = nil
			if err := b.flush(ctx, len(b.lines)); err != nil {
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
			if c.Err != nil && b.Encoder != nil {
				return cmp.Or(b.Encoder.Err(), c.Err)
			}
			if c.Err != nil {
				return c.Err
			}
			if timeout == nil && len(b.lines) > 0 && b.Linger > 0 {
				timeout = time.After(b.Linger)
			}
		}
	}
}

// due returns how many waiting records to append after c has arrived.
func (b *Batcher) due(c Chunk) int {
	n, paused := len(b.lines), len(c.Lines) < b.Size
	switch {
	case c.Err == io.EOF || errors.Is(c.Err, context.Canceled):
		return n
	case c.Err == nil && paused && b.Linger == 0 && !b.Full:
		return n
	}
	return n - n%b.Size
}

// flush appends the first n waiting records.
func (b *Batcher) flush(ctx context.Context, n int) error {
	if b.Encoder != nil {
		if err := b.Encoder.Commit(ctx, b.Interner, b.rows[:n*b.Width]); err != nil {
			return err
		}
	}
	for from := 0; from < n; from += b.Size {
		to := min(n, from+b.Size)
		if err := b.Append(ctx, b.Encoder.Guarded(b.rows[from*b.Width:to*b.Width]), b.lines[from:to]); err != nil {
			return err
		}
	}
	b.rows, b.lines = append(b.rows[:0], b.rows[n*b.Width:]...), append(b.lines[:0], b.lines[n:]...)
	return nil
}
