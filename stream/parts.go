package stream

import (
	"context"
	"iter"
	"math"

	"example.com/ledger/internal/format/index"
)

// Parts iterates over the records in [from, to), in order. It yields one Part for each segment, without reading the
// segment's records. Where records are missing, it yields an error instead, such as a *CorruptError. If the error is a
// *DroppedError, the loop may continue with the later records.
func (snap *Snapshot) Parts(from, to Seq) iter.Seq2[Part, error] {
	return snap.partsBy(from, to, partFilter{Filter: allTimes})
}

// PartsWhere yields a Part for each segment of [from, to) that f does not rule out.
//
// For each segment in the bucket, wanted(part) sees the locally cached header and bounds, and returns false to skip the
// segment without a request. If wanted == nil, those parts are yielded with only the cached information.
func (snapshotAPI) PartsWhere(snap *Snapshot, from, to Seq, f index.Filter,
	wanted func(Part) bool) iter.Seq2[Part, error] {
	return snap.partsBy(from, to, partFilter{Filter: f, catalogue: true, wanted: wanted})
}

// Outline is like Parts, but describes tiered segments from the local catalogue if possible. Callers can filter parts
// by Header and Bounds without contacting the bucket. Acquire does contact it, and may find that a part has expired.
func (snap *Snapshot) Outline(from, to Seq) iter.Seq2[Part, error] {
	return snap.partsBy(from, to, partFilter{Filter: allTimes, catalogue: true})
}

// gaps yields an error for each missing range in [from, to). It is fast, because it skips whole groups of segments.
func (snap *Snapshot) gaps(from, to Seq) iter.Seq[error] {
	return func(yield func(error) bool) {
		none := index.Filter{First: math.MaxInt64, Last: math.MinInt64, Uncounted: true}
		snap.eachPart(from, to, partFilter{Filter: none, catalogue: true}, func(_ Part, err error) bool {
			return err == nil || yield(err)
		})
	}
}

// allTimes is the filter that skips no segment.
var allTimes = index.Filter{First: math.MinInt64, Last: math.MaxInt64}

// A partFilter tells eachPart which segments to skip, and how to look up tiered segments.
type partFilter struct {
	index.Filter

	catalogue bool            // look up tiered segments in the bucket's catalogue
	wanted    func(Part) bool // whether to ask the bucket for a tiered part or skip it; nil uses only the catalogue
}

func (f *partFilter) pass(snap *Snapshot, segments int) {
	if f.Passed != nil {
		*f.Passed += segments
	}
	if !f.Uncounted {
		snap.counted.skipped.Add(int64(segments))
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
	for _, s := range snap.substitutes.all() {
		if !snap.eachStoredPart(seq, min(end, s.from), f, yield) {
			return
		}
		if p := s.part(snap, seq, end); p.Len() > 0 && !yield(p, nil) {
			return
		}
		seq = max(seq, s.end)
	}
	snap.eachStoredPart(seq, end, f, yield)
}

// eachStoredPart is eachPart for a range without substitutes. It reports whether yield wants further parts.
func (snap *Snapshot) eachStoredPart(seq, end uint64, f partFilter, yield func(Part, error) bool) bool {
	hint := 0
	for seq < end {
		if b := snap.v.base; b.covers(seq) {
			if !snap.baseParts(seq, min(end, b.Horizon), yield) {
				return false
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
				return false
			}
			if p.file == nil {
				seq = at
				continue
			}
		}
		if p.file != nil && !p.far {
			if n := without(snap.v.files[p.index:], end, f.First, f.Last); n > 0 {
				f.pass(snap, n)
				hint = p.index + n
				seq = snap.v.files[hint-1].end
				continue
			}
			if to, n := f.Lookup.Skip(seq, end); n > 0 {
				f.pass(snap, n)
				seq = to
				continue
			}
		}
		p.First, p.End = Seq(seq), min(p.End, Seq(end))
		if p.mem != nil && f.Unsealed != nil && p.Len() >= filterRecords {
			if !p.yieldMatching(f.Unsealed, yield) {
				return false
			}
		} else if !yield(p, nil) {
			return false
		}
		seq = uint64(p.End)
	}
	return true
}

// farPart returns the part in the bucket that holds seq. If the filter f skips those records, the part is zero, and the
// second result is the sequence number at which to continue.
func (snap *Snapshot) farPart(seq, upTo uint64, f *partFilter) (p Part, at uint64, err error) {
	if !f.catalogue {
		return snap.elsewhere(seq, upTo)
	}
	if t, ok := snap.bucketCatalogue().groupAt(seq, upTo); ok && f.Excludes(t.MinTime, t.MaxTime) {
		f.pass(snap, int(t.Segments))
		return Part{}, t.End, nil
	}
	if to, n := f.Lookup.Skip(seq, upTo); n > 0 {
		f.pass(snap, n)
		return Part{}, to, nil
	}
	p, at, err = snap.catalogued(seq, upTo)
	if err != nil || f.wanted == nil || !p.unconfirmed() {
		return p, at, err
	}
	if h := p.file.Header(); f.Excludes(h.MinTime, h.MaxTime) || !f.wanted(p) {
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

// Check verifies the whole file of the part, including the min and max values that readers use to skip the file.
func (p Part) Check(ctx context.Context) error {
	if p.file == nil {
		return nil
	}
	f := p.n.remote.current(p.file)
	if err := f.Check(ctx); err != nil {
		return err
	}
	if err := p.checkCatalogues(f); err != nil {
		return err
	}
	return p.n.checkIndex(ctx, f)
}

// Snapshots returns the operations on snapshots and their parts that only the query engine needs.
//
// Not public: they show how a snapshot has its records, which may change with each release.
func (internalAPI) Snapshots() snapshotAPI { return snapshotAPI{} }

type snapshotAPI struct{}

// Dir returns the directory of a snapshot's stream.
func (snapshotAPI) Dir(snap *Snapshot) string { return snap.gone.dir }

// IsListed reports whether the snapshot of a part still lists its records. If reading such a part finds a gap, the
// records were dropped after the snapshot was taken, and an earlier read of the snapshot may have had them.
func (snapshotAPI) IsListed(p Part) bool {
	if !p.far {
		return p.file != nil
	}
	_, _, err := p.n.elsewhere(uint64(p.First), uint64(p.End)) // the catalogue may be behind the bucket
	return err == nil
}
