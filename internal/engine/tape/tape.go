// Package tape merges the records of several snapshots by time.
package tape

import (
	"container/heap"
	"context"
	"errors"
	"iter"

	"example.com/ledger/internal/base/lease"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// An Entry is one merged record. It converts to ledger.Entry, which documents the fields.
type Entry struct {
	Stream int
	Seq    stream.Seq
	Time   int64
	Record []byte
}

// All yields all records of the snapshots, and their errors, as ledger.Tape documents.
func All(snapshots []*stream.Snapshot) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		from := make([]stream.Seq, len(snapshots))
		for i, n := range snapshots {
			from[i] = n.First()
			for _, r := range n.Tiered() {
				for _, err := range n.Parts(r.From, r.To) {
					if errors.Is(err, stream.ErrTiered) && !yield(Entry{Stream: i}, err) {
						return
					}
				}
			}
		}
		Merge(context.Background(), from, snapshots, nil)(yield)
	}
}

// Merge yields records in the order of ledger.Tape, starting at from[i] in snapshots[i].
// It calls missing, if not nil, for each dropped range; an error from it ends the merge.
func Merge(ctx context.Context, from []stream.Seq, snapshots []*stream.Snapshot,
	missing func(*stream.DroppedError) error) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		var h mergeHeap
		for i, n := range snapshots {
			r := &mergeCursor{index: i, width: n.Schema().Width()}
			all, err := query.NewFilter(n.Schema(), query.And())
			if err != nil {
				yield(Entry{Stream: i}, err)
				return
			}
			next, stop := parallel.Pull(all.Scan(ctx, n, query.Scan{From: from[i], Missing: missing}))
			r.pull = next
			defer stop()
			more, err := r.advance()
			if err != nil {
				yield(Entry{Stream: i}, err)
				return
			}
			if more {
				h = append(h, r)
			}
		}
		heap.Init(&h)
		for len(h) > 0 {
			r := h[0]
			record := lease.Lend(r.record)
			if !yield(Entry{Stream: r.index, Seq: stream.Seq(schema.Seq(r.record)), Time: r.time,
				Record: record}, nil) {
				return
			}
			lease.Reclaim(record)
			more, err := r.advance()
			if err != nil {
				yield(Entry{Stream: r.index}, err)
				return
			}
			if !more {
				heap.Pop(&h)
				continue
			}
			heap.Fix(&h, 0)
		}
	}
}

// A mergeCursor is one stream of a tape, at its present record.
type mergeCursor struct {
	index  int
	width  int
	pull   func() (*query.Selection, error, bool)
	part   segment.Segment
	at     int    // of the next chunk's beginning in the part
	rows   []byte // records read ahead, reused
	left   []byte // of rows, from the present record on
	record []byte
	time   int64
}

// readAhead is how many records of a stream are gathered at once.
const readAhead = 256

// advance goes to the next record. more is false at the end.
func (r *mergeCursor) advance() (more bool, err error) {
	for len(r.left) == 0 {
		if r.at >= r.part.Len() {
			found, err, ok := r.pull()
			if !ok || err != nil {
				return false, err
			}
			r.part, r.at = found.Segment, 0
			continue
		}
		n := min(readAhead, r.part.Len()-r.at)
		if r.rows, err = r.part.Rows(r.rows[:0], r.at, r.at+n); err != nil {
			return false, err
		}
		r.at += n
		r.left = r.rows
	}
	r.record, r.left = r.left[:r.width:r.width], r.left[r.width:]
	r.time = schema.Time(r.record)
	return true, nil
}

// mergeHeap is a heap of streams by their present record's time.
type mergeHeap []*mergeCursor

func (h mergeHeap) Len() int { return len(h) }
func (h mergeHeap) Less(i, k int) bool {
	return h[i].time < h[k].time || h[i].time == h[k].time && h[i].index < h[k].index
}
func (h mergeHeap) Swap(i, k int) { h[i], h[k] = h[k], h[i] }
func (h *mergeHeap) Push(x any)   { *h = append(*h, x.(*mergeCursor)) }
func (h *mergeHeap) Pop() any {
	old := *h
	x := old[len(old)-1]
	*h = old[:len(old)-1]
	return x
}
