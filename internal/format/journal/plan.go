package journal

import (
	"cmp"
	"math"
	"slices"
)

// A Sealed is what recovery needs to know of a sealed file that checked out.
type Sealed struct {
	First, End uint64
	Durable    bool // all below End was on disk when the file got its name
}

// Evidence is all that recovery looks at.
type Evidence struct {
	Sealed []Sealed // sorted by First
	Drops  Ranges   // drops.json: gone, and known to be
	Scans  []*Scan  // journals with a valid header, in any order
	Cursor uint64   // durable of the cursors page; 0 if its checksum does not hold
	Commit bool     // the stream is Commit or Replicated: numbers go on at the stop
}

// A Piece is a run of records that replay found.
type Piece struct {
	Scan     *Scan
	Frames   []Frame // that have them, one after the other
	From, To uint64  // of the frames' records those that count
}

// An Orphan is a good frame after the stop: written, never acknowledged.
type Orphan struct {
	Scan  *Scan
	Frame Frame
}

// A Live is a segment, or what is left of one, that only a journal holds.
type Live struct {
	First, End uint64 // End may equal First: started, and still empty
	Scan       *Scan
}

// A Plan is what recovery found and what is to be done. Making one changes nothing.
type Plan struct {
	Stop       uint64  // all below is found, sealed, dropped or lost; nothing after it became durable
	Next       uint64  // the number that the next record gets: Stop, or above the orphan frames
	Watermark  uint64  // W of docs/spec/format.md
	Missing    []Range // proven to have been durable, and not found: refuse, change nothing
	Lost       []Range // holes below covered numbers whose durability nothing proves (Os)
	Live       []Live  // oldest first; the last one was active
	Pieces     []Piece // their records, in order
	Orphans    []Orphan
	Cut        uint64 // records of an unfinished batch that were cut
	Whole      bool   // nothing was cut or lost, no journal has anything else, and the last one ended at the stop
	Closed     bool   // the last journal ended at a closing mark and goes on being used
	Generation uint64 // the highest of any header
}

// walk is the state of one replay over the ring.
type walk struct {
	e           Evidence
	covered     Ranges // in sealed files that check out, dropped, or lost
	coveredEnd  uint64 // all below was written: the stop is never below
	plan        *Plan
	seq         uint64 // the number reached
	batchStart  uint64
	inBatch     bool
	hole        bool // a journal begins above seq: nothing from here on counts
	live        []*Scan
	walked      int    // journals of live that were replayed
	gapEnd      uint64 // no number from seq on to here is covered
	leftover    bool   // a superseded journal has numbers that aren't covered
	trailingEnd uint64 // the highest number of a frame after a stop
}

// Recover applies steps 1 to 6 of the recovery procedure to the evidence.
func Recover(e Evidence) *Plan {
	w := &walk{e: e, plan: &Plan{Watermark: e.Cursor}}
	w.cover()
	w.watermark()
	w.choose()
	w.skip(0)
	w.batchStart = w.seq
	for _, s := range w.live {
		w.journal(s)
	}
	w.finish()
	return w.plan
}

func (w *walk) cover() {
	var rs []Range
	for _, s := range w.e.Sealed {
		rs = append(rs, Range{s.First, s.End})
	}
	w.covered = Union(append(rs, w.e.Drops...))
	if n := len(w.covered); n > 0 {
		w.coveredEnd = w.covered[n-1].To
	}
}

// watermark finds W. Files that were not known to be on disk prove nothing.
func (w *walk) watermark() {
	for _, s := range w.e.Sealed {
		if s.Durable {
			w.plan.Watermark = max(w.plan.Watermark, s.End)
		}
	}
	for _, s := range w.e.Scans {
		w.plan.Watermark = max(w.plan.Watermark, s.Durable)
		w.plan.Generation = max(w.plan.Generation, s.Header.Generation)
	}
}

// choose sorts the journals by generation and leaves out the superseded and the free.
func (w *walk) choose() {
	js := slices.Clone(w.e.Scans)
	slices.SortStableFunc(js, func(a, b *Scan) int {
		return cmp.Compare(a.Header.Generation, b.Header.Generation)
	})
	for i, s := range js {
		superseded := slices.ContainsFunc(js[i+1:], func(n *Scan) bool {
			return n.Header.Generation > s.Header.Generation && n.Header.First <= s.Header.First
		})
		switch free := w.free(s); {
		case !superseded && !free:
			w.live = append(w.live, s)
		case !free:
			w.leftover = true
		}
	}
}

func (w *walk) free(s *Scan) bool {
	if s.End == s.Header.First {
		return w.covered.Has(s.End)
	}
	return w.covered.Covers(s.Header.First, s.End)
}

// lose takes the numbers for lost up to the next covered one, if there is one above,
// but not beyond limit. It reports whether it did.
//
// Drops count like files here: an Os stream's file may be lost when the power
// goes while a later one, retired, is named in drops.json. Numbers that went on
// below that range would run into it, and be taken for dropped.
func (w *walk) lose(limit uint64) bool {
	next, ok := w.covered.Next(w.seq)
	if !ok || w.seq >= limit {
		return false
	}
	end := min(next, limit)
	w.plan.Lost = append(w.plan.Lost, Range{w.seq, end})
	w.covered = w.covered.Add(w.seq, end)
	w.gapEnd = 0
	w.skip(end)
	w.batchStart, w.inBatch = w.seq, false
	return true
}

// journal replays one live journal.
func (w *walk) journal(s *Scan) {
	if !w.hole {
		for s.Header.First > w.seq && w.lose(s.Header.First) {
		}
	}
	if w.hole || s.Header.First > w.seq {
		w.hole = true
		w.trailingEnd = max(w.trailingEnd, s.TrailingEnd())
		if len(s.Frames) > 0 {
			w.trailingEnd = max(w.trailingEnd, s.End)
		}
		w.orphans(s, s.Frames)
		w.orphans(s, s.Trailing)
		return
	}
	w.walked++
	for i, f := range s.Frames {
		if !w.inBatch {
			w.batchStart = f.First
		}
		w.inBatch = f.More
		if f.End() <= w.seq {
			continue
		}
		w.found(s, i, max(f.First, w.seq))
		w.skip(f.End())
	}
	w.trailingEnd = max(w.trailingEnd, s.TrailingEnd())
	w.orphans(s, s.Trailing)
}

// skip goes on at seq, or after what is covered there.
func (w *walk) skip(seq uint64) {
	if w.seq = seq; seq < w.gapEnd { // nearly always, and there may be many frames
		return
	}
	w.seq = w.covered.Skip(seq)
	w.gapEnd = math.MaxUint64
	if next, ok := w.covered.Next(w.seq); ok {
		w.gapEnd = next
	}
}

// found adds the records of a journal's frame i from the number from on to the pieces.
func (w *walk) found(s *Scan, i int, from uint64) {
	end := s.Frames[i].End()
	if n := len(w.plan.Pieces); n > 0 && w.plan.Pieces[n-1].Scan == s && w.plan.Pieces[n-1].To == from {
		x := &w.plan.Pieces[n-1]
		x.Frames, x.To = x.Frames[:len(x.Frames)+1], end
		return
	}
	w.plan.Pieces = append(w.plan.Pieces, Piece{Scan: s, Frames: s.Frames[i : i+1], From: from, To: end})
}

func (w *walk) orphans(s *Scan, frames []Frame) {
	for _, f := range frames {
		w.plan.Orphans = append(w.plan.Orphans, Orphan{s, f})
	}
}

func (w *walk) finish() {
	p := w.plan
	for w.lose(w.coveredEnd) {
	}
	p.Stop = w.seq
	if w.inBatch {
		p.Stop = max(w.batchStart, min(w.coveredEnd, w.seq))
		p.Cut = w.seq - p.Stop
	}
	p.Next = p.Stop
	p.Orphans = slices.DeleteFunc(p.Orphans, func(s Orphan) bool { return s.Frame.End() <= p.Stop })
	if !w.e.Commit && w.trailingEnd > p.Stop {
		p.Next = w.trailingEnd
	}
	w.missing()
	w.segments()
	if n := len(p.Live); n > 0 {
		last := w.live[w.walked-1]
		found := last.End == p.Stop && !w.inBatch && !w.hole &&
			len(p.Orphans) == 0 && len(last.Trailing) == 0 && len(p.Lost) == 0 &&
			p.Live[n-1] == Live{last.Header.First, p.Stop, last}
		p.Closed = found && last.StopKind == KindClosing
		p.Whole = found && !w.leftover
	}
}

// missing names what the watermark proves to be gone.
func (w *walk) missing() {
	p := w.plan
	for _, l := range p.Lost {
		if l.From < p.Watermark {
			p.Missing = append(p.Missing, Range{l.From, min(l.To, p.Watermark)})
		}
	}
	if p.Stop < p.Watermark {
		p.Missing = append(p.Missing, w.covered.Gaps(p.Stop, p.Watermark)...)
	}
}

// Stranded returns the records that good frames hold beyond missing ones. Replay does not
// reach them, but readers serve them and a repair keeps them.
func (p *Plan) Stranded() Ranges {
	if len(p.Missing) == 0 {
		return nil
	}
	end := max(p.Next, p.Missing[len(p.Missing)-1].To)
	var rs []Range
	for _, o := range p.Orphans {
		if r := (Range{max(o.Frame.First, p.Stop), min(o.Frame.End(), end)}); r.From < r.To {
			rs = append(rs, r)
		}
	}
	return Union(rs)
}

// Absent returns Missing without the stranded records. If every missing record is stranded,
// it returns Missing, because replay fails all the same.
func (p *Plan) Absent() []Range {
	stranded := p.Stranded()
	var rs []Range
	for _, m := range p.Missing {
		rs = append(rs, stranded.Gaps(m.From, m.To)...)
	}
	if len(rs) == 0 {
		return p.Missing
	}
	return rs
}

// segments lists what only the replayed journals hold below the stop, each
// number once, and drops the pieces that were cut. A journal that is all covered
// is left out, unless it is the last.
func (w *walk) segments() {
	p := w.plan
	reached := uint64(0)
	for i, s := range w.live[:w.walked] {
		if s.Header.First > p.Stop {
			continue // all of it was cut
		}
		reached = max(reached, s.Header.First)
		runs := w.covered.Gaps(reached, min(s.End, p.Stop))
		for _, r := range runs {
			p.Live = append(p.Live, Live{First: r.From, End: r.To, Scan: s})
			reached = r.To
		}
		if len(runs) == 0 && i+1 == w.walked {
			first := w.covered.Skip(reached)
			p.Live = append(p.Live, Live{First: first, End: first, Scan: s})
		}
	}
	kept := p.Pieces[:0]
	for _, x := range p.Pieces {
		if x.To = min(x.To, p.Stop); x.From < x.To {
			kept = append(kept, x)
		}
	}
	p.Pieces = kept
}

// Rows appends the records of [from, to), as the plan's pieces have them, to b.
// ok is false if a record is not there.
func (p *Plan) Rows(b []byte, from, to uint64) (rows []byte, ok bool) {
	for _, x := range p.Pieces {
		lo, hi := max(x.From, from), min(x.To, to)
		if lo >= hi {
			continue
		}
		if lo != from {
			return b, false
		}
		w := uint64(x.Scan.Header.Width)
		i, _ := slices.BinarySearchFunc(x.Frames, lo, func(f Frame, seq uint64) int { return cmp.Compare(f.End(), seq+1) })
		for ; from < hi; i++ {
			f := x.Frames[i]
			end := min(f.End(), hi)
			b = append(b, x.Scan.Records(f)[(from-f.First)*w:(end-f.First)*w]...)
			from = end
		}
	}
	return b, from == to
}
