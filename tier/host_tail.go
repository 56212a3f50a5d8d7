package tier

import (
	"context"
	"errors"
	"time"

	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/stream"
)

// A tailProgress is how far a Worker is with the records that are not sealed yet.
type tailProgress struct {
	next     time.Time // when Ship may run again
	shipping bool      // it has run
	behind   bool      // the file behindFile is on disk

	// The stream ended at goal at the time goalAt. Once the bucket has that much, the recovery point is of
	// that time, even if the stream is always a little ahead.
	goal   stream.Seq
	goalAt time.Time

	files     tierapi.FileMark
	filesNext time.Time // when an upload may run again for the small files alone
}

func (w *Worker) tailInterval() time.Duration {
	return timemath.Duration(int64(w.settings.TailSeconds), 1)
}

// tailKept is how much longer a Tier that ships stays in memory: a new one first reads back all pieces.
func (w *Worker) tailKept() time.Duration {
	if !w.tail.shipping {
		return 0
	}
	return 10*time.Minute + 2*w.tailInterval()
}

// noteCaughtUp renews the recovery point if the bucket has all records, and reports whether there is
// nothing to ship. The caller holds mu.
func (w *Worker) noteCaughtUp() bool {
	if w.settings.TailSeconds == 0 || w.every == 0 {
		return true
	}
	safe := max(w.stats.SafeSeq, w.stats.EndSeq)
	if w.local.stamp == "" || safe < w.local.end || w.stopped() {
		return false
	}
	w.stats.SafeSeq, w.stats.SafeAt = safe, time.Now()
	w.setBehind(false)
	return true
}

// ShipDue reports whether Ship should run now. A stream that the bucket has in full costs no request.
func (w *Worker) ShipDue() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.noteCaughtUp() && !w.stopped() && !time.Now().Before(w.tail.next)
}

// Ship stores the newest records.
func (w *Worker) Ship(ctx context.Context) {
	began := time.Now()
	w.mu.Lock()
	goal := w.local.end
	w.tail.shipping = true
	w.mu.Unlock()
	var end stream.Seq
	err := w.run(ctx, "upload of the tail", func(t *Tier) (err error) {
		stored, pieces := w.tail.files.Begin(w.stampFiles()), t.tail.pieces.Load()
		end, err = t.ShipTail(ctx)
		stored(t.tail.pieces.Load() > pieces)
		if errors.Is(err, ErrNone) { // the first upload is on its way
			return nil
		}
		return err
	})
	if ctx.Err() != nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	p := &w.tail
	p.next = time.Now().Add(w.tailInterval())
	if err == nil {
		w.stats.SafeSeq = max(w.stats.SafeSeq, end)
	}
	if p.goalAt.IsZero() || err == nil && end >= goal {
		p.goal, p.goalAt = goal, began
	}
	reached := err == nil && end >= p.goal
	if reached {
		if p.goalAt.After(w.stats.SafeAt) {
			w.stats.SafeAt = p.goalAt
		}
		p.goal, p.goalAt = goal, began
	}
	w.setBehind(!reached)
}
