package stream

import (
	"errors"
	"iter"
	"sort"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/lease"
	"example.com/ledger/internal/format/index"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A Batch is a run of records of one segment. It is valid until the loop's next
// turn: the memory behind it may be unmapped then. Copy what is to be kept: reading
// the records later is ErrStale. First, End, Len, Lag and Next stay valid.
type Batch struct {
	g segment.Segment
	n *Snapshot

	end     Seq // of the stream when the batch came; a tail's batch can be newer than n
	horizon Seq // of the tail that yielded the batch: see Position.Horizon
}

// Versions returns the history of the stream's schema, with its meanings, when the batch was read.
func (b Batch) Versions() *schema.History { return b.n.Versions() }

// First is the number of the first record.
func (b Batch) First() Seq { return Seq(b.g.First()) }

// End is the number after the last record.
func (b Batch) End() Seq { return Seq(b.g.First()) + Seq(b.g.Len()) }

// Len is the number of records.
func (b Batch) Len() int { return b.g.Len() }

// Lag is the number of records that were published after those of the batch when it
// came.
func (b Batch) Lag() uint64 { return uint64(b.end - b.End()) }

// Segment returns the records for segment.ColumnOf and the like: typed columns,
// without copying.
//
// Columns of a sealed file are checked when they are first touched, and are
// bytes of a mapping from then on: if somebody cuts the file short, the
// caller's own loop over them faults, which nothing can prevent.
func (b Batch) Segment() segment.Segment { return b.g }

// Record appends record i of the batch in the form of docs/spec/format.md to dst.
func (b Batch) Record(dst []byte, i int) ([]byte, error) { return b.g.Record(dst, i) }

// Rows appends all records of the batch in the form of docs/spec/format.md to dst.
func (b Batch) Rows(dst []byte) ([]byte, error) { return b.g.Rows(dst, 0, b.g.Len()) }

// Range yields the records of [from, to) in order, a batch for each segment.
// A to above the end means the end.
//
// Records that are gone come as an error with an empty batch: a *DroppedError
// names the range and why, and the loop may go on after it. Begin at First to
// not hear of what retention took. Every other error ends the loop.
//
// A long loop has the next files' checksums verified on a spare core. That goroutine ends with the loop.
func (snap *Snapshot) Range(from, to Seq) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) {
		far, near := ahead{snap: snap, to: to}, checker{to: to}
		defer near.stop()
		for p, err := range snap.Parts(from, to) {
			if err == nil {
				p.Count()
				near.before(p)
				if !p.each(yield) {
					return
				}
				near.after(p)
				far.after(p)
				continue
			}
			if !yield(Batch{}, err) || !errors.Is(err, ErrDropped) {
				return
			}
		}
	}
}

// Backward yields the batches of Range from the last to the first; within a
// batch the records are in order.
func (snap *Snapshot) Backward(from, to Seq) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) {
		type step struct {
			p   Part
			err error
		}
		var steps []step
		for p, err := range snap.Parts(from, to) {
			steps = append(steps, step{p, err})
		}
		for i := len(steps) - 1; i >= 0; i-- {
			if err := steps[i].err; err != nil {
				if !yield(Batch{}, err) || !errors.Is(err, ErrDropped) {
					return
				}
				continue
			}
			steps[i].p.Count()
			if !steps[i].p.each(yield) {
				return
			}
		}
	}
}

// lend acquires the part's records for a loop body. They are readable until reclaim, or until
// the snapshot is closed.
func (p Part) lend() (segment.Segment, *lease.Lease, error) {
	g, err := p.Acquire()
	if err != nil {
		return g, nil, err
	}
	l := &lease.Lease{Parent: &p.n.lease}
	return g.Leased(l), l, nil
}

func (p Part) reclaim(l *lease.Lease) {
	l.End(&errBatchEnded)
	p.Release()
}

// each yields the part as one batch. It reports whether the loop goes on.
func (p Part) each(yield func(Batch, error) bool) bool {
	g, l, err := p.lend()
	if err != nil {
		return yield(Batch{}, err) && errors.Is(err, ErrDropped)
	}
	defer p.reclaim(l)
	return yield(Batch{g: g, n: p.n, end: p.n.End()}, nil)
}

// TimeRange yields the records whose time is in [from, to), in the stream's
// unit, by number. Segments whose header rules them out are skipped, and Stats
// counts them. Times may be out of order; a batch is a run of neighbours that
// all lie in the range. Ranges that are gone are passed over: what times they
// had is not known.
//
// Tiered records that cannot be read are reported with ErrTiered, after which the loop may continue.
// They are assumed to be out of range if the next readable segment starts before from.
func (snap *Snapshot) TimeRange(from, to int64) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) {
		inRange := func(p Part) bool { return p.file.Header().MinTime < to }
		filter := partFilter{Filter: index.Filter{First: from, Last: to}, catalogue: true, wanted: inRange}
		for p, err := range snap.partsBy(snap.Oldest(), snap.End(), filter) {
			if gap, ok := errors.AsType[*DroppedError](err); ok {
				if gap.Is(ErrTiered) && !snap.startsBefore(gap.To, from) && !yield(Batch{}, err) {
					return
				}
				continue
			}
			if err != nil {
				yield(Batch{}, err)
				return
			}
			if h, ok := p.Header(); ok && (h.MaxTime < from || h.MinTime >= to) {
				p.Skip()
				continue
			}
			p.Count()
			if !p.times(from, to, yield) {
				return
			}
		}
	}
}

// startsBefore reports whether the readable records from seq on start before time ts.
func (snap *Snapshot) startsBefore(seq Seq, ts int64) bool {
	t, ok := snap.timeFrom(seq)
	return ok && t < ts
}

// times yields the runs of records whose time is in [from, to).
func (p Part) times(from, to int64, yield func(Batch, error) bool) bool {
	g, l, err := p.lend()
	if err != nil {
		return yield(Batch{}, err) && errors.Is(err, ErrDropped)
	}
	defer p.reclaim(l)
	ts, err := segment.ColumnOf[int64](g, "ts")
	if err != nil {
		yield(Batch{}, err)
		return false
	}
	if h, ok := p.Header(); ok && h.Sorted() {
		var lo, hi int
		err := disk.Guard(func() error {
			lo = sort.Search(ts.Len(), func(i int) bool { return ts.At(i) >= from })
			hi = lo + sort.Search(ts.Len()-lo, func(i int) bool { return ts.At(lo+i) >= to })
			return nil
		})
		if err != nil {
			yield(Batch{}, err)
			return false
		}
		return lo == hi || yield(Batch{g: g.Slice(lo, hi), n: p.n, end: p.n.End()}, nil)
	}
	for i := 0; i < ts.Len(); {
		var lo, hi int
		err := disk.Guard(func() error {
			l.Must() // the loop body may have closed the snapshot
			lo, hi = run(ts, i, from, to)
			return nil
		})
		if err != nil {
			yield(Batch{}, err)
			return false
		}
		if lo < hi && !yield(Batch{g: g.Slice(lo, hi), n: p.n, end: p.n.End()}, nil) {
			return false
		}
		i = hi
	}
	return true
}

// run finds the next run of times in [from, to) at or after i; without one lo
// and hi are the column's length.
func run(ts segment.Column[int64], i int, from, to int64) (lo, hi int) {
	n := ts.Len()
	for i < n && (ts.At(i) < from || ts.At(i) >= to) {
		i++
	}
	lo = i
	for i < n && ts.At(i) >= from && ts.At(i) < to {
		i++
	}
	return lo, i
}
