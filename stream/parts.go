package stream

import (
	"errors"
	"iter"
	"math"

	"example.com/ledger/internal/format/index"
)

// Parts iterates over the records in [from, to), in order. It yields one Part for each segment, without reading the
// segment's records. Where records are missing, it yields an error instead, such as a *CorruptError. If the error is a
// *DroppedError, the loop may continue with the later records.
func (snap *Snapshot) Parts(from, to Seq) iter.Seq2[Part, error] {
	return snap.partsBy(from, to, partFilter{first: math.MinInt64, last: math.MaxInt64})
}

// PartsWhere yields a Part for each segment of [from, to) that a query may need. It skips the segments that have no ts
// in [first, last], or that the index lookup rules out, and counts them in *passed. Both pointers may be nil.
//
// For each segment in the bucket, wanted(part) sees the locally cached header and bounds, and returns false to skip the
// segment without a request. If wanted == nil, those parts are yielded with only the cached information.
func (internalAPI) PartsWhere(snap *Snapshot, from, to Seq, first, last int64, lookup *index.Lookup, passed *int,
	wanted func(Part) bool) iter.Seq2[Part, error] {
	return snap.partsBy(from, to,
		partFilter{first: first, last: last, lookup: lookup, passed: passed, catalogue: true, wanted: wanted})
}

// CandidatesEnd returns the end of the nth segment that passes the time and index filters of PartsWhere. If fewer than
// n segments pass, it returns the end of the range [from, to).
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

// Outline is like Parts, but describes tiered segments from the local catalogue if possible. Callers can filter parts
// by Header and Bounds without contacting the bucket. Acquire does contact it, and may find that a part has expired.
func (internalAPI) Outline(snap *Snapshot, from, to Seq) iter.Seq2[Part, error] {
	return snap.outline(from, to)
}

func (snap *Snapshot) outline(from, to Seq) iter.Seq2[Part, error] {
	return snap.partsBy(from, to, partFilter{first: math.MinInt64, last: math.MaxInt64, catalogue: true})
}

// gaps yields an error for each missing range in [from, to). It is fast, because it skips whole groups of segments.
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
	wanted    func(Part) bool // whether to ask the bucket for a tiered part or skip it; nil uses only the catalogue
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

// farPart returns the part in the bucket that holds seq. If the filter f skips those records, the part is zero, and the
// second result is the sequence number at which to continue.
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

// without counts the leading files that have no ts in [first, last]. It stops at a gap, or once f.first >= end.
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

// complete reports whether the part is a sealed file, all of it.
func (p Part) complete() bool {
	return p.file != nil && uint64(p.First) == p.file.Header().First && uint64(p.End) == p.file.Header().End()
}
