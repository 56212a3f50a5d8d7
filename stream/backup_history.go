package stream

import (
	"bytes"
	"math"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/segment"
)

// givenAgain is the number from which on the copy may have records whose numbers the
// stream has given to others since; above all numbers where there are none.
func (b *backup) givenAgain(n *Snapshot) uint64 {
	copied, _ := readDrops(b.fsys, b.dest, b.info.ID) // of one that can't be read the first lineage is assumed
	from, _ := metafile.Rewound(n.v.lineages, metafile.Current(copied.Lineages), math.MaxUint64)
	return from
}

// better returns a segment of the copy that shares numbers with a part of the stream, and
// has records that the part doesn't have: a repair of the stream has given them up.
func (b *backup) better(p Part) *segment.File {
	for _, f := range b.have {
		h := f.Header()
		if h.End() <= b.again && h.First < uint64(p.End) && uint64(p.First) < h.End() &&
			(h.First < uint64(p.First) || uint64(p.End) < h.End()) {
			if p.n.lostIn(h) || sameRecords(f, p) {
				return f
			}
			b.again = min(b.again, h.First) // the volume was rolled back, which begins no lineage
		}
	}
	return nil
}

// lostIn reports whether damage took records of the stream that a segment with this header has.
func (snap *Snapshot) lostIn(h segment.Header) bool {
	return slices.ContainsFunc(snap.v.drops, func(d metafile.Drop) bool {
		return d.ByDamage() && d.From < h.End() && h.First < d.To
	})
}

// sameRecords reports whether a segment of the copy and an overlapping part agree. Histories that have diverged
// differ from there on, so it compares their last common record. If that is unreadable, the copy is kept.
func sameRecords(f *segment.File, p Part) bool {
	last := min(f.Header().End(), uint64(p.End)) - 1
	if _, err := f.Acquire(); err != nil {
		return true
	}
	defer f.Evict()
	defer f.Release()
	copied, err := f.Record(nil, int(last-f.Header().First))
	if err != nil {
		return true
	}
	g, err := p.acquireStored()
	if err != nil {
		return true
	}
	defer p.Release()
	own, err := g.Record(nil, int(last-uint64(p.First)))
	return err != nil || bytes.Equal(copied, own)
}

// removeOvertaken removes segments of the copy with records that the stream has no more,
// and whose numbers others have now: a stream with both can't be opened.
func (b *backup) removeOvertaken(now journal.Ranges) error {
	for first, f := range b.have {
		if h := f.Header(); h.End() <= b.again || !overlaps(now, h.First, h.End()) {
			continue
		}
		if err := b.fsys.Remove(filepath.Join(b.dest, segment.Name(first))); err != nil {
			return err
		}
		delete(b.have, first)
	}
	return nil
}
