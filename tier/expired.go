package tier

import (
	"context"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/segment"
)

// An expiredSegment has expired without being erased, and a copy of it is left. It is in the bucket, on this disk,
// or in both.
type expiredSegment struct {
	first, end uint64
	maxTime    int64
	dated      bool // maxTime is known

	object stray          // its key is "" if the bucket has none, or those of several histories
	entry  *manifestEntry // of the object, if an earlier root that lists it is left
	local  *localSegment  // nil unless this disk has it
}

// expiredSegments are keyed by their ends, because they are brought back from the newest down.
type expiredSegments map[uint64]*expiredSegment

// findExpired returns what is left of the segments between a root's erased records and its floor.
//
// It reads the times of objects that no root describes. Those that have outlasted their grace under a lock may be
// thousands, so among them it stops at the first that is older than before. sweepSegments checks the others.
func (t *Tier) findExpired(ctx context.Context, root *manifest, before int64) (expiredSegments, error) {
	found := make(expiredSegments)
	within := root.unerased()
	if within.From == within.To {
		return found, nil
	}
	objects, err := t.store.segmentsIn(ctx, within)
	if err != nil {
		return nil, err
	}
	entries, err := t.store.recentlyListed(ctx, root)
	if err != nil {
		return nil, err
	}
	for _, x := range objects {
		found.addObject(x, entries)
	}
	if err := t.addLocalCopies(found, within); err != nil {
		return nil, err
	}
	dying := root.firstDying()
	for _, end := range slices.Backward(slices.Sorted(maps.Keys(found))) {
		s := found[end]
		if s.dated || s.object.key == "" {
			continue
		}
		if s.maxTime, err = t.newestTimeIn(ctx, s.object); err != nil {
			return nil, err
		}
		s.dated = true
		if s.maxTime < before && s.end <= dying {
			break
		}
	}
	return found, nil
}

// firstDying returns where the records of the dying segments begin, or the floor.
func (r *manifest) firstDying() uint64 {
	lowest := r.Floor
	for _, d := range r.Dying {
		if first, ok := d.firstRecord(); ok {
			lowest = min(lowest, first)
		}
	}
	return lowest
}

func (found expiredSegments) addObject(x stray, entries map[string]manifestEntry) {
	other := found[x.end]
	e, listed := entries[x.key]
	switch {
	case listed:
		found[x.end] = &expiredSegment{first: x.first, end: x.end, maxTime: e.header().MaxTime, dated: true,
			object: x, entry: &e}
	case other == nil:
		found[x.end] = &expiredSegment{first: x.first, end: x.end, object: x}
	case other.entry == nil && !sameSegment(other.object.key, x.key):
		other.object = stray{}
	}
}

// addLocalCopies adds the sealed segments on this disk. One that cannot be opened is no copy.
func (t *Tier) addLocalCopies(found expiredSegments, within journal.Range) error {
	files, err := t.fsys.ReadDir(t.dir)
	if err != nil {
		return err
	}
	for _, f := range files {
		first, ok := segment.ParseName(f.Name)
		if !ok || first < within.From || first >= within.To {
			continue
		}
		l, ok := t.localCopy(first, "")
		if !ok {
			continue
		}
		end := l.h.End()
		s := found[end]
		if s == nil {
			s = &expiredSegment{first: first, end: end}
			found[end] = s
		}
		if s.first == first { // a repair may have cut the local records differently
			s.local, s.maxTime, s.dated = &l, l.h.MaxTime, true
		}
	}
	return nil
}

// keptFrom returns where the records begin that an expiry with this cutoff would have kept, or floor.
func (found expiredSegments) keptFrom(cutoff int64, floor uint64) uint64 {
	for _, s := range found {
		if s.dated && s.maxTime >= cutoff {
			floor = min(floor, s.first)
		}
	}
	return floor
}

// segmentsIn lists the objects of the segments within a range, oldest first.
func (s *store) segmentsIn(ctx context.Context, within journal.Range) (objects []stray, err error) {
	err = s.retry.do(ctx, func() error {
		objects = objects[:0]
		for o, err := range s.b.List(ctx, s.prefix+segmentsPrefix) {
			if err != nil {
				return err
			}
			x, ok := parseStray(strings.TrimPrefix(o.Key, s.prefix))
			if ok && x.first >= within.To {
				break
			}
			if ok && x.first >= within.From && x.end <= within.To {
				objects = append(objects, x)
			}
		}
		return nil
	})
	return objects, err
}

// recentlyListed returns the entries of a root's dying segments by their keys. They come from the roots before each
// expiry, which outlast the grace together with their parts. It omits what cannot be read any more.
func (s *store) recentlyListed(ctx context.Context, root *manifest) (map[string]manifestEntry, error) {
	expiries := make(map[uint64]bool)
	for _, d := range root.Dying {
		if _, ok := d.firstRecord(); ok {
			expiries[d.Root] = true
		}
	}
	entries := make(map[string]manifestEntry)
	for number := range expiries {
		earlier, err := s.root(ctx, number-1)
		if damage(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		listed := earlier.Entries
		for _, p := range earlier.Parts {
			if p.First >= root.Floor {
				break
			}
			es, err := s.part(ctx, p)
			if err != nil && !damage(err) {
				return nil, err
			}
			listed = append(listed, es...)
		}
		for _, e := range listed {
			entries[e.key()] = e
		}
	}
	return entries, nil
}

// newestTimeIn returns the largest ts in an object. If its header cannot be read, as in an archive storage class, the
// time of its upload stands in: its records had been written by then.
func (t *Tier) newestTimeIn(ctx context.Context, x stray) (int64, error) {
	h, err := t.store.headerOf(ctx, x)
	if !damage(err) {
		return h.MaxTime, err
	}
	o, err := t.store.locate(ctx, x.key)
	if damage(err) { // it has been deleted since the listing
		err = nil
	}
	return timemath.Ceil(o.Modified, t.info.Schema.Unit().PerSecond()), err
}

func (s *store) headerOf(ctx context.Context, x stray) (segment.Header, error) {
	c, _, err := s.unlistedContent(ctx, x)
	if err != nil {
		return segment.Header{}, err
	}
	b, err := s.readPiece(ctx, c, c.widen(journal.Range{To: segment.HeaderSize}))
	if err != nil {
		return segment.Header{}, err
	}
	return segment.DecodeHeader(b)
}
