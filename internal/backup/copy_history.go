package backup

// A backup destroys no record that only it has. A copy has the records 0 to 5, and the stream, after a restore or a
// power loss, has given 3 to 5 to others. A stream with both histories cannot be opened. So the backup is refused until
// the stream adopts it. The whole copy is then kept in another place, and only then loses the segments from 3 on.

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"maps"
	"math"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// A fork says where the histories of the copy and the stream may part, at the latest at the stream's end.
type fork struct {
	certain uint64 // from here on, only a segment that the stream has too is known to be of its history
	// possible is the start of a gap, or of unknown sessions. The histories part somewhere after it, if at all.
	possible uint64
}

// keepHistory leaves the copy with only such segments as belong to the snapshot's history.
func (b *backup) keepHistory(n *snapshot) error {
	at, err := b.findFork(n)
	if err != nil {
		return err
	}
	displaced := b.displacedBy(n, at)
	if len(displaced) == 0 {
		return nil
	}
	if !b.o.Adopt {
		reason := fmt.Sprintf("the backup %s has records up to %d that the stream lacks, as after a rollback or a "+
			"power loss", b.dest, b.copyEnd())
		return refuseUntilAdopted(reason, streamdir.ErrExists)
	}
	kept, err := keepAsOlder(b.fsys, b.dest, b.info.ID)
	if err != nil {
		return fmt.Errorf("%s has records that the stream lacks, and they cannot be kept beside it: %w", b.dest, err)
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

// displacedBy returns the segments of the copy that are not known to be of the snapshot's history, in order.
func (b *backup) displacedBy(n *snapshot, at fork) []*segment.File {
	var unproven []*segment.File // the stream is not known to have all their records
	inGap := map[*segment.File]bool{}
	b.again = min(at.certain, at.possible)
	for _, first := range slices.Sorted(maps.Keys(b.have)) {
		f := b.have[first]
		h := f.Header()
		matched, differs := b.compareCopy(f, n)
		if differs && !n.lostIn(h) { // a volume that was rolled back begins no lineage
			at.certain = min(at.certain, first)
		}
		if matched > 0 && h.End() <= at.certain { // histories that have parted do not meet again
			at.possible = max(at.possible, first)
		}
		if matched < h.Count {
			unproven = append(unproven, f)
			inGap[f] = !differs && matched+n.lostOf(h) == h.Count // the numbers of a gap are never reused
		}
	}
	b.again = min(b.again, at.certain)
	return slices.DeleteFunc(unproven, func(f *segment.File) bool {
		end := f.Header().End()
		return end <= at.certain && (end <= at.possible || inGap[f])
	})
}

// findFork compares the lineages and sessions of the copy and the stream.
func (b *backup) findFork(n *snapshot) (fork, error) {
	at := fork{certain: n.End, possible: math.MaxUint64}
	copied, errCopy := streamdir.ReadDrops(b.fsys, b.dest, b.id)
	_, errOwn := streamdir.ReadDrops(b.fsys, b.dir, b.id)
	err := errors.Join(errCopy, errOwn)
	if errors.Is(err, disk.ErrCorrupt) || errors.Is(err, metafile.ErrForeign) { // only the records can tell
		return at, nil
	}
	if err != nil {
		return at, err
	}
	_, unfinished := b.fsys.Stat(filepath.Join(b.dest, metafile.DropsFile)) // a new copy has no owner yet
	if b.o.Replica != nil && copied.Source != nil {
		copied.Source.Origin = 0 // the stream may have become a cluster's before a writer opened it
	}
	if unfinished == nil && !b.o.Adopt && !ownsCopy(n.Lineages, b.unopened, copied) {
		return at, NotOwner(b.dest, streamdir.ErrExists)
	}
	wasAdopted := copied.Source != nil && copied.Source.Origin != 0
	if unfinished != nil || wasAdopted {
		b.adopted = b.unopened
	}
	theirs, own := sinceCommon(copied.Lineages, n.Lineages)
	at.certain = min(at.certain, earliestStart(theirs))
	for _, l := range own {
		if n.lostIn(segment.Header{First: l.From, Count: 1}) {
			at.possible = min(at.possible, l.From)
		} else {
			at.certain = min(at.certain, l.From)
		}
	}
	// After a rollback of the volume, retention or compaction may have removed all the records that would show it.
	source := copied.Source
	if source != nil && source.End <= min(n.End, at.certain, at.possible) && b.info.Durability != durabilityReplicated {
		from, rolledBack := n.Sessions.Rewound(source.Session, source.End)
		if rolledBack {
			at.possible = from
		}
	}
	return at, nil
}

// copyEnd returns the end of the copy's intact segments.
func (b *backup) copyEnd() (end uint64) {
	for _, f := range b.have {
		end = max(end, f.Header().End())
	}
	return end
}

// compareCopy returns how many records of a segment of the copy the stream has, and whether it has another record
// in the place of one. Records that cannot be read prove neither.
func (b *backup) compareCopy(f *segment.File, n *snapshot) (matched uint64, differs bool) {
	h := f.Header()
	versions := n.Versions
	if h.Tag != versions.Version(versions.At(h.First)).Stored.Tag(b.id) { // the stream has another schema there
		return 0, true
	}
	from, to := max(h.First, n.First, n.Horizon), min(h.End(), n.End)
	if from >= to {
		return 0, false
	}
	for p, err := range n.Parts(from, to) {
		if err != nil {
			continue
		}
		if p.isWholeFile() && p.First == h.First && p.End == h.End() && p.File.Header().CRC == h.CRC {
			return h.Count, false
		}
		equal, err := sameRecords(f, p)
		if err == nil && !equal {
			return 0, true
		}
		if err == nil {
			matched += uint64(p.records())
		}
	}
	return matched, false
}

// sameRecords reports whether a segment of the copy has the records of a part, which lies within it.
func sameRecords(f *segment.File, p SourcePart) (bool, error) {
	const together = 4096
	copied, err := f.Acquire()
	if err != nil {
		return false, err
	}
	defer f.Evict()
	defer f.Release()
	own, err := p.Acquire()
	if err != nil {
		return false, err
	}
	defer p.Release()
	offset := int(p.First - f.Header().First)
	var a, b []byte
	for lo := 0; lo < p.records(); lo += together {
		hi := min(lo+together, p.records())
		var errCopy, errOwn error
		a, errCopy = copied.Stored().Rows(a[:0], offset+lo, offset+hi)
		b, errOwn = own.Rows(b[:0], lo, hi)
		if err := errors.Join(errCopy, errOwn); err != nil || !bytes.Equal(a, b) {
			return false, err
		}
	}
	return true, nil
}

// partsToBring yields the parts of the stream, cut where a segment of the copy reaches into one. After a restore from a
// bucket's tail, the two can have the same records within other borders. Replacing the copy's segments would take
// several steps, between which the copy could not be opened.
func (b *backup) partsToBring(n *snapshot) iter.Seq2[SourcePart, error] {
	return func(yield func(SourcePart, error) bool) {
		for p, err := range n.Parts(max(n.First, n.Horizon), n.End) {
			borders := b.bordersIn(n, p)
			if err != nil || len(borders) == 0 {
				if !yield(p, err) {
					return
				}
				continue
			}
			from := p.First
			for _, to := range append(borders, p.End) {
				for piece, err := range n.Parts(from, to) {
					if !yield(piece, err) {
						return
					}
				}
				from = to
			}
		}
	}
}

// bordersIn returns, in order, where the copy's segments begin or end within p, if one of them lies partly outside p.
func (b *backup) bordersIn(n *snapshot, p SourcePart) (borders []uint64) {
	if p.isWholeFile() && b.there(p.File.Header()) { // as nearly all are, which saves a search for each
		return nil
	}
	reachesOut := false
	for _, f := range b.have {
		h := f.Header()
		if h.End() <= p.First || p.End <= h.First || h.End() > b.again || n.lostIn(h) {
			continue
		}
		reachesOut = reachesOut || h.First < p.First || p.End < h.End()
		borders = append(borders, h.First, h.End())
	}
	if !reachesOut {
		return nil
	}
	borders = slices.DeleteFunc(borders, func(seq uint64) bool { return seq <= p.First || p.End <= seq })
	slices.Sort(borders)
	return slices.Compact(borders)
}

// better returns a segment of the copy that shares numbers with a part of the stream, and
// has records that the part doesn't have: a repair of the stream has given them up.
func (b *backup) better(n *snapshot, p SourcePart) *segment.File {
	for _, f := range b.have {
		h := f.Header()
		overlaps := h.First < p.End && p.First < h.End()
		exceeds := h.First < p.First || p.End < h.End()
		mayHaveMore := h.End() <= b.again || n.lostIn(h) // otherwise keepHistory has found all records in the stream
		if overlaps && exceeds && mayHaveMore {
			return f
		}
	}
	return nil
}

// lostIn reports whether damage took records of the stream that a segment with this header has. That segment is then
// the better one, whatever a repair has left of it.
func (snap *snapshot) lostIn(h segment.Header) bool { return snap.lostOf(h) > 0 }

// lostOf returns how many of those records damage took.
func (snap *snapshot) lostOf(h segment.Header) (lost uint64) {
	for _, d := range snap.Drops {
		from, to := max(d.From, h.First), min(d.To, h.End())
		if d.ByDamage() && from < to {
			lost += to - from
		}
	}
	return lost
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
