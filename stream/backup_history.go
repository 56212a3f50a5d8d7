package stream

// A backup destroys no record that only it has. A copy has the records 0 to 5, and the stream, after a restore or a
// power loss, has given 3 to 5 to others. A stream with both histories cannot be opened. So the whole copy is kept in
// another place, and only then loses the segments from 3 on.

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"

	backupcontents "example.com/ledger/internal/format/contents"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/segment"
)

// keepHistory leaves the copy with only such segments as belong to the snapshot's history.
func (b *backup) keepHistory(n *Snapshot) error {
	fork, err := b.forkByLineage(n)
	if err != nil {
		return err
	}
	var unproven []*segment.File // the stream is not known to have all their records
	for _, first := range slices.Sorted(maps.Keys(b.have)) {
		same, differs := compareCopy(b.have[first], n)
		if differs && !n.lostIn(b.have[first].Header()) { // a volume that was rolled back begins no lineage
			fork = min(fork, first)
		}
		if !same {
			unproven = append(unproven, b.have[first])
		}
	}
	b.again = fork
	displaced := slices.DeleteFunc(unproven, func(f *segment.File) bool { return f.Header().End() <= fork })
	if len(displaced) == 0 {
		return b.checkNotAhead(n.end)
	}
	kept, err := backupcontents.KeepHistory(b.fsys, b.dest, metafile.FormatID(b.info.ID))
	if err != nil {
		return fmt.Errorf("%s has records that the stream has lost, and they cannot be kept beside it: %w", b.dest, err)
	}
	b.report.Older = kept
	if err := b.forgetEvidence(); err != nil {
		return err
	}
	for _, f := range slices.Backward(displaced) { // so that an interruption leaves no hole
		first := f.Header().First
		if err := b.fsys.Remove(filepath.Join(b.dest, segment.Name(first))); err != nil {
			return err
		}
		if err := b.fsys.SyncDir(b.dest); err != nil {
			return err
		}
		delete(b.have, first)
	}
	return nil
}

// forkByLineage returns the sequence number from which the lineages say that the copy and the stream may differ.
func (b *backup) forkByLineage(n *Snapshot) (uint64, error) {
	copied, errCopy := readDrops(b.fsys, b.dest, b.info.ID)
	_, errOwn := readDrops(b.fsys, b.dir, b.info.ID)
	err := errors.Join(errCopy, errOwn)
	if errors.Is(err, ErrCorrupt) || errors.Is(err, errForeign) { // only the records can tell
		return math.MaxUint64, nil
	}
	if err != nil {
		return 0, err
	}
	// If the copy has merely continued from the stream's end, the stream is an older state, and displaces nothing.
	continued := func(l metafile.Lineage) bool {
		known := slices.ContainsFunc(n.v.lineages, func(own metafile.Lineage) bool { return own.ID == l.ID })
		return !known && l.From >= n.end
	}
	return backupcontents.Fork(slices.DeleteFunc(copied.Lineages, continued), n.v.lineages), nil
}

// checkNotAhead refuses a copy that has numbers that the stream has not reached.
func (b *backup) checkNotAhead(end uint64) error {
	for _, f := range b.have {
		if f.Header().End() > end {
			return fmt.Errorf("%w: %s has records up to %d, the stream only up to %d; if the stream was restored, "+
				"start its writer first", ErrExists, b.dest, f.Header().End(), end)
		}
	}
	return nil
}

// compareCopy reports whether the stream has all records of a segment of the copy, and whether it has another record
// in the place of one. Records that cannot be read prove neither.
func compareCopy(f *segment.File, n *Snapshot) (same, differs bool) {
	h := f.Header()
	versions := n.Versions()
	if h.Tag != versions.Version(versions.At(h.First)).Stored.Tag(n.gone.id) { // the stream has another schema there
		return false, true
	}
	from, to := max(Seq(h.First), n.First(), n.Horizon()), min(Seq(h.End()), n.End())
	if from >= to {
		return false, false
	}
	matched := uint64(0)
	for p, err := range n.Parts(from, to) {
		if err != nil {
			continue
		}
		own, _ := p.Header()
		if p.complete() && own.First == h.First && own.End() == h.End() && own.CRC == h.CRC {
			return true, false
		}
		equal, err := sameRecords(f, p)
		if err == nil && !equal {
			return false, true
		}
		if err == nil {
			matched += uint64(p.Len())
		}
	}
	return matched == h.Count, false
}

// sameRecords reports whether a segment of the copy has the records of a part, which lies within it.
func sameRecords(f *segment.File, p Part) (bool, error) {
	const together = 4096
	copied, err := f.Acquire()
	if err != nil {
		return false, err
	}
	defer f.Evict()
	defer f.Release()
	own, err := p.acquireStored()
	if err != nil {
		return false, err
	}
	defer p.Release()
	offset := int(uint64(p.First) - f.Header().First)
	var a, b []byte
	for lo := 0; lo < p.Len(); lo += together {
		hi := min(lo+together, p.Len())
		var errCopy, errOwn error
		a, errCopy = copied.Stored().Rows(a[:0], offset+lo, offset+hi)
		b, errOwn = own.Rows(b[:0], lo, hi)
		if err := errors.Join(errCopy, errOwn); err != nil || !bytes.Equal(a, b) {
			return false, err
		}
	}
	return true, nil
}

// better returns a segment of the copy that shares numbers with a part of the stream, and
// has records that the part doesn't have: a repair of the stream has given them up.
func (b *backup) better(p Part) *segment.File {
	for _, f := range b.have {
		h := f.Header()
		overlaps := h.First < uint64(p.End) && uint64(p.First) < h.End()
		exceeds := h.First < uint64(p.First) || uint64(p.End) < h.End()
		if overlaps && exceeds && h.End() <= b.again { // from there on, the stream has all that keepHistory has left
			return f
		}
	}
	return nil
}

// lostIn reports whether damage took records of the stream that a segment with this header has. That segment is then
// the better one, whatever a repair has left of it.
func (snap *Snapshot) lostIn(h segment.Header) bool {
	return slices.ContainsFunc(snap.v.drops, func(d metafile.Drop) bool {
		return d.ByDamage() && d.From < h.End() && h.First < d.To
	})
}

// removeCovered removes segments of the copy whose records it now has in other segments: a stream with both
// can't be opened.
func (b *backup) removeCovered(now journal.Ranges) error {
	for first, f := range b.have {
		if !now.Covers(first, f.Header().End()) {
			continue
		}
		if err := b.fsys.Remove(filepath.Join(b.dest, segment.Name(first))); err != nil {
			return err
		}
		delete(b.have, first)
	}
	return nil
}
