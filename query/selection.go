package query

import (
	"context"
	"iter"
	"math"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A Scan is a way over a snapshot's records. The zero value goes over all of them,
// by number, a segment at a time.
type Scan struct {
	// From and To are the numbers [From, To). To 0 is the snapshot's end. Begin at the
	// snapshot's First to pass over what retention took before it.
	From, To stream.Seq
	// Records is how many records of a segment are scanned for a Selection, at most;
	// 0 is all that it has.
	Records int
	// Reverse goes from the last record to the first.
	Reverse bool
	// Missing is called for each range in between that was dropped. An error that it
	// returns ends the scan. nil passes them over.
	Missing func(*stream.DroppedError) error
	// Damaged is called for each segment that can't be read. An error that it returns
	// ends the scan, as the damage does where it is nil.
	Damaged func(error) error
	// Passed is called with the number of records that the scan is done with, those
	// included that were skipped. It may be nil.
	Passed func(records int)
	// Workers is how many goroutines may test a condition that selects few records, in
	// the segments ahead of the loop. 0 means 1.
	Workers int
}

// A Selection is records of one segment for which a condition holds. It is valid
// until the loop's next turn.
type Selection struct {
	// Part is the part of the snapshot that the records are of. Whoever needs them
	// longer acquires it.
	Part stream.Part
	// Segment has the records that were scanned.
	Segment segment.Segment
	// At are the positions in Segment of those that were found, in the order of the
	// scan; nil stands for all of them, from the first to the last.
	At []uint32
}

// Len returns the number of records found.
func (s *Selection) Len() int {
	if s.At == nil {
		return s.Segment.Len()
	}
	return len(s.At)
}

// Positions returns At, and where it is nil all positions, in dst if it has room.
func (s *Selection) Positions(dst []uint32) []uint32 {
	if s.At != nil {
		return s.At
	}
	dst = dst[:0]
	for i := range s.Segment.Len() {
		dst = append(dst, uint32(i))
	}
	return dst
}

// Scan yields the records of a snapshot for which the condition holds. Segments
// that headers and footers rule out are not read, and sorted times are searched.
// Nothing is read before the loop begins. An error comes last, with a nil
// Selection. The snapshot must have the filter's schema.
//
// The loop's body reads bytes of a mapped file: if somebody cuts the file short, it
// faults there.
func (f *Filter) Scan(ctx context.Context, v *stream.Snapshot, s Scan) iter.Seq2[*Selection, error] {
	return func(yield func(*Selection, error) bool) {
		f, err := f.in(v)
		if err != nil {
			yield(nil, err)
			return
		}
		if s.To == 0 {
			s.To = v.End()
		}
		if s.From >= s.To || f.t == never {
			return
		}
		where := combine(opAnd, []*tree{f.t, leaf(colSeq, schema.U64, set{{uint64(s.From), uint64(s.To - 1)}})})
		if where == never {
			return
		}
		w := workerPool.Get().(*worker)
		defer w.finish()
		w.cursor.reset(ctx, f.s, where)
		way := s.walk()
		way.edits = f.edits
		if !s.Reverse { // which usually wants only a few records
			way.threads = newPreselector(s.Workers, shareMin)
		}
		way.lookup = f.lookupIn(v)
		if err := w.eachIn(v, uint64(s.From), uint64(s.To), way, w.selection(s.Reverse),
			func() bool { return yield(&w.found, nil) }); err != nil {
			yield(nil, err)
		}
	}
}

func (s *Scan) walk() *walk {
	w := &walk{reverse: s.Reverse, window: s.Records, missing: s.Missing,
		damaged: s.Damaged, passed: s.Passed, selects: true, readsOnce: true}
	if w.window <= 0 {
		w.window = math.MaxInt32
	}
	if w.missing == nil {
		w.missing = func(*stream.DroppedError) error { return nil }
	}
	return w
}

// selection returns a function that makes a Selection of each window.
func (c *cursor) selection(reverse bool) func(sel []uint32, n int) {
	return func(sel []uint32, n int) {
		c.found = Selection{Part: c.part.Part, Segment: c.g.Slice(c.from, c.to), At: sel}
		if !reverse {
			return
		}
		if sel == nil {
			sel = c.found.Positions(c.long)
			c.long = sel
		}
		slices.Reverse(sel)
		c.found.At = sel
	}
}
