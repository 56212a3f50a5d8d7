package stream

import (
	"context"
	"runtime"
	"sync/atomic"

	"example.com/ledger/internal/base/lease"
	"example.com/ledger/segment"
)

// A tailState is the state of a tail between batches. It keeps the last snapshot, so that the tail can read new records
// of the active segment without allocation. Any other change of the stream needs a new snapshot.
type tailState struct {
	ctx   context.Context
	yield func(Batch, error) bool
	at    Position
	last  *Snapshot // the last snapshot; closed, but its version and schema are still used

	// A lease marks a batch as valid, to detect use of the batch after its loop iteration. To avoid allocation, 16
	// leases are reused in turn, so 1 in 16 such uses goes undetected. An undetected use still reads the right records,
	// because leases are never reused across snapshots.
	leases *[16]lease.Lease
	turn   int
}

var spinners atomic.Int32

// Spinning returns a handle of the same stream whose tails wait as with ReadOptions.Spin.
func (s *Stream) Spinning() *Stream {
	handle := *s
	handle.spin = true
	return &handle
}

// Spinning is Stream.Spinning for a reader.
func (r *Reader) Spinning() *Reader {
	handle := *r
	handle.spin = true
	return &handle
}

// beginSpin reports whether a tail that wants to busy-wait may do so. If so, the tail must call endSpin when it ends.
func beginSpin(wanted bool) bool {
	if !wanted {
		return false
	}
	// Leave one processor free, or the program's other goroutines would wait for the scheduler's time slices.
	if int(spinners.Add(1)) > max(1, runtime.GOMAXPROCS(0)-1) {
		endSpin()
		return false
	}
	return true
}

func endSpin() { spinners.Add(-1) }

// read yields the snapshot's records from the tail's position on, and closes the snapshot. If check is set, it first
// validates the position. It reports whether the loop continues.
func (t *tailState) read(snap *Snapshot, check bool) (goOn bool) {
	defer func() { _ = snap.Close() }() // fails only if already closed
	snap.remote.ctx = t.ctx
	t.last, t.leases = snap, nil
	if check {
		if t.at, goOn = snap.resume(t.at, t.yield); !goOn {
			return false
		}
	}
	t.at, goOn = snap.tail(t.ctx, t.at, t.yield)
	return goOn
}

// readRecent is a tail's fast path: it yields the new records with seq < end straight from the active segment. done is
// false if a snapshot is needed instead. end must be read before the call, so that vs is sure to have those records.
func (t *tailState) readRecent(vs *versions, end Seq) (done, goOn bool) {
	v := vs.acquire()
	defer v.release()
	snap := t.last
	if v != snap.v && v != snap.base || len(v.mems) == 0 || t.ctx.Err() != nil {
		return false, true
	}
	m, width := v.mems[len(v.mems)-1], Seq(v.stored.Width())
	from, first := t.at.Seq, Seq(m.first)
	if from < first || from > end || (end-first)*width > Seq(len(m.rows)) {
		return false, true
	}
	if from == end {
		return true, true
	}
	horizon, err := snap.horizonAfter(t.at)
	if err != nil {
		return false, true
	}
	g := segment.FromRows(v.stored, uint64(from), m.rows[(from-first)*width:(end-first)*width])
	if v.history != nil {
		if g, err = snap.projected(g); err != nil {
			return false, true
		}
	}
	l := t.nextLease()
	defer l.End(&errBatchEnded)
	b := Batch{g: g.Leased(l), n: snap, end: end, horizon: horizon}
	goOn = t.yield(b, nil)
	t.at = b.Next()
	return true, goOn
}

func (t *tailState) nextLease() *lease.Lease {
	if t.leases == nil {
		t.leases = new([16]lease.Lease)
	}
	t.turn = (t.turn + 1) % len(t.leases)
	l := &t.leases[t.turn]
	l.Renew()
	return l
}
