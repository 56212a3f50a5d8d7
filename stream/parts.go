package stream

import (
	"errors"
	"iter"
	"math"

	"example.com/ledger/internal/format/index"
)

// Parts yields the segments that hold records of [from, to), in order, without opening them. A missing range yields a
// DroppedError, after which the loop may continue, or a CorruptError.
func (snap *Snapshot) Parts(from, to Seq) iter.Seq2[Part, error] {
	return snap.partsBy(from, to, partFilter{first: math.MinInt64, last: math.MaxInt64})
}

// PartsAt is like Parts, but skips sealed segments that have no ts in [first, last]. It counts them in *passed, unless
// passed is nil, and as skipped in Stats. Tiered segments that the catalogue rules out cost no request to the bucket.
func (snap *Snapshot) PartsAt(from, to Seq, first, last int64, passed *int) iter.Seq2[Part, error] {
	return internalAPI{}.PartsWhere(snap, from, to, first, last, nil, passed, func(Part) bool { return true })
}

// PartsWhere is like PartsAt, but also skips segments that the index lookup rules out, and tiered segments that wanted
// rejects by their header and bounds. lookup and wanted may be nil. If wanted is nil, tiered parts are as in Outline.
func (internalAPI) PartsWhere(snap *Snapshot, from, to Seq, first, last int64, lookup *index.Lookup, passed *int,
	wanted func(Part) bool) iter.Seq2[Part, error] {
	return snap.partsBy(from, to,
		partFilter{first: first, last: last, lookup: lookup, passed: passed, catalogue: true, wanted: wanted})
}

// CandidatesEnd returns the end of the nth part that PartsWhere yields if wanted is nil, or to if there are fewer.
func (internalAPI) CandidatesEnd(snap *Snapshot, from, to Seq, first, last int64, lookup *index.Lookup, n int) Seq {
	f := partFilter{first: first, last: last, lookup: lookup, catalogue: true, uncounted: true}
	for p, err := range snap.partsBy(from, to, f) {
		n--
		if err == nil && n <= 0 {
			return p.End
		}
	}
	return to
}

// StartAt returns a sequence number in [from, to] before which all records are dropped or older than ts.
func (internalAPI) StartAt(snap *Snapshot, from, to uint64, ts int64) uint64 {
	f := partFilter{first: ts, last: math.MaxInt64, catalogue: true, uncounted: true}
	for p, err := range snap.partsBy(Seq(from), Seq(to), f) {
		if err == nil {
			return uint64(p.First)
		}
		if !errors.Is(err, ErrDropped) {
			return from
		}
	}
	return to
}

// Outline is like Parts, for a caller that filters segments by Header and Bounds before acquiring them. Tiered parts
// come from the catalogue if possible, so only Acquire contacts the bucket, and may then find that they have expired.
func (internalAPI) Outline(snap *Snapshot, from, to Seq) iter.Seq2[Part, error] {
	return snap.outline(from, to)
}

func (snap *Snapshot) outline(from, to Seq) iter.Seq2[Part, error] {
	return snap.partsBy(from, to, partFilter{first: math.MinInt64, last: math.MaxInt64, catalogue: true})
}

// gaps yields only the errors of outline. It is faster, because it skips whole groups of segments.
func (snap *Snapshot) gaps(from, to Seq) iter.Seq[error] {
	return func(yield func(error) bool) {
		none := partFilter{first: math.MaxInt64, last: math.MinInt64, catalogue: true, uncounted: true}
		snap.eachPart(from, to, none, func(_ Part, err error) bool { return err == nil || yield(err) })
	}
}

// A partFilter tells eachPart which segments to skip, and how to look up tiered segments.
type partFilter struct {
	first, last int64         // the inclusive range of ts
	lookup      *index.Lookup // may be nil
	passed      *int          // counts the skipped segments; may be nil
	uncounted   bool          // do not count skipped segments in Stats

	catalogue bool            // look up tiered segments in the bucket's catalogue
	wanted    func(Part) bool // selects the tiered parts to look up in the bucket; nil selects none
}

func (f *partFilter) excludes(minTime, maxTime int64) bool {
	return minTime > f.last || maxTime < f.first
}

func (f *partFilter) pass(snap *Snapshot, segments int) {
	if f.passed != nil {
		*f.passed += segments
	}
	if !f.uncounted {
		snap.stats.skipped.Add(int64(segments))
	}
}

func (snap *Snapshot) partsBy(from, to Seq, f partFilter) iter.Seq2[Part, error] {
	return func(yield func(Part, error) bool) { snap.eachPart(from, to, f, yield) }
}

func (snap *Snapshot) eachPart(from, to Seq, f partFilter, yield func(Part, error) bool) {
	if snap.closed.Load() {
		yield(Part{}, ErrClosed)
		return
	}
	seq, end := uint64(from), min(uint64(to), snap.end)
	hint := 0
	for seq < end {
		if b := snap.v.base; b.covers(seq) {
			if !snap.baseParts(seq, min(end, b.Horizon), yield) {
				return
			}
			seq = b.Horizon
			continue
		}
		p, at := snap.find(seq, hint)
		hint = p.index + 1
		if at > seq { // no local segment holds seq
			var err error
			p, at, err = snap.farPart(seq, min(at, end), &f)
			if err != nil && !yield(Part{}, err) {
				return
			}
			if p.file == nil {
				seq = at
				continue
			}
		}
		if p.file != nil && !p.far {
			if n := without(snap.v.files[p.index:], end, f.first, f.last); n > 0 {
				f.pass(snap, n)
				hint = p.index + n
				seq = snap.v.files[hint-1].end
				continue
			}
			if to, n := f.lookup.Skip(seq, end); n > 0 {
				f.pass(snap, n)
				seq = to
				continue
			}
		}
		p.First, p.End = Seq(seq), min(p.End, Seq(end))
		if !yield(p, nil) {
			return
		}
		seq = uint64(p.End)
	}
}

// farPart returns the tiered part that holds seq, like elsewhere, but applies the filter f. If f skips the records, the
// part is zero and at is the sequence number at which to continue.
func (snap *Snapshot) farPart(seq, upTo uint64, f *partFilter) (p Part, at uint64, err error) {
	if !f.catalogue {
		return snap.elsewhere(seq, upTo)
	}
	if t, ok := snap.bucketCatalogue().groupAt(seq, upTo); ok && f.excludes(t.MinTime, t.MaxTime) {
		f.pass(snap, int(t.Segments))
		return Part{}, t.End, nil
	}
	if to, n := f.lookup.Skip(seq, upTo); n > 0 {
		f.pass(snap, n)
		return Part{}, to, nil
	}
	p, at, err = snap.catalogued(seq, upTo)
	if err != nil || f.wanted == nil || !p.unconfirmed() {
		return p, at, err
	}
	if h := p.file.Header(); f.excludes(h.MinTime, h.MaxTime) || !f.wanted(p) {
		f.pass(snap, 1)
		return Part{}, uint64(p.End), nil
	}
	return snap.elsewhere(seq, upTo)
}

// without returns how many leading files have no ts in [first, last]. It also stops at a gap, and at record end.
func without(files []sealed, end uint64, first, last int64) int {
	next := files[0].first
	for i := range files {
		f := &files[i]
		if f.first != next || f.first >= end || f.min <= last && f.max >= first {
			return i
		}
		next = f.end
	}
	return len(files)
}
