package stream

import (
	"errors"
	"fmt"
	"iter"

	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// Base describes the compacted part of a stream. It is zero before the first compaction pass.
type Base struct {
	// From and Horizon are the half-open range in which only the newest record of each key remains.
	From    Seq `json:"from"`
	Horizon Seq `json:"horizon"`
	// Purge is one more than the sequence number of the newest tombstone that compaction has removed, or 0 if none.
	Purge   Seq    `json:"purge"`
	Records uint64 `json:"records"` // the number of records that remain
	Bytes   int64  `json:"bytes"`   // the size of the base file
	MinTime int64  `json:"min_ts"`  // MinTime and MaxTime bound the ts of the records that remain
	MaxTime int64  `json:"max_ts"`
}

// Removed returns the number of records that compaction has removed.
func (b Base) Removed() uint64 { return uint64(b.Horizon-b.From) - b.Records }

// Base describes the snapshot's base file. It reads the file's header.
func (snap *Snapshot) Base() (Base, error) {
	if snap.v.base == nil {
		return Base{}, nil
	}
	image, err := snap.baseImage()
	if err != nil {
		return Base{}, err
	}
	return baseOf(image.Header), nil
}

// Compacted returns the range in which compaction has removed superseded records; ok is false if there is
// none. Iterators skip those records silently, and Dropped does not list the range.
func (snap *Snapshot) Compacted() (r DroppedError, ok bool) {
	if b := snap.v.base; b != nil && snap.substitutes == nil {
		return DroppedError{From: Seq(b.From), To: Seq(b.Horizon), Reason: metafile.ReasonCompacted}, true
	}
	return r, false
}

// Horizon returns the end of the compacted range, or 0. From there on, no record was removed by compaction.
func (snap *Snapshot) Horizon() Seq {
	r, _ := snap.Compacted()
	return r.To
}

// CompactionKey returns the key fields' names in the snapshot's schema, or nil if the stream is not compacted by key.
func (snap *Snapshot) CompactionKey() (names []string) {
	for _, name := range snap.gone.key {
		if h := snap.v.history; h != nil {
			m, _ := h.Member(snap.s, name) // always found, because a key field cannot be retired
			name = m.Name
		}
		names = append(names, name)
	}
	return names
}

// CheckTombstones returns ErrCompacted if a reader positioned at next may have missed a deletion, because compaction
// has removed tombstones that the reader had not reached.
func (snap *Snapshot) CheckTombstones(next Seq) error {
	if b := snap.v.base; b != nil && b.From < uint64(next) && uint64(next) < b.Purge {
		return fmt.Errorf("%w: it is at %d, and tombstones below %d have expired; start again from the beginning",
			ErrCompacted, next, b.Purge)
	}
	return nil
}

// horizonAfter returns the new Position.Horizon for a reader that continues from p. The reader must see every tombstone
// (a record that deletes a key) with seq >= Horizon, or it would keep a deleted key. The error is ErrCompacted if
// compaction might already have removed such a tombstone.
func (snap *Snapshot) horizonAfter(p Position) (Seq, error) {
	if snap.gone.key == nil && snap.v.base == nil {
		return 0, nil
	}
	from := Seq(snap.compactsFrom())
	if snap.v.base != nil {
		from = Seq(snap.v.base.From)
	}
	// A reader that has seen the first record needs every later tombstone, even if nothing is compacted yet.
	horizon := max(snap.Horizon(), from+1)
	if p.Seq <= from && p.Horizon == 0 { // the reader has not read any record yet
		return horizon, nil
	}
	return min(horizon, max(p.Horizon, from+1)), snap.CheckTombstones(max(p.Seq, p.Horizon))
}

// BaseRows yields the records of [from, to) that lie in the compacted range, in row format, up to 1024 at a time. It is
// much faster than Range, which yields each run of consecutive sequence numbers separately. The rows are valid until
// the next iteration. An error ends the loop.
func (snap *Snapshot) BaseRows(from, to Seq) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		var rows, converted []byte
		for block, err := range snap.baseBlocks(uint64(from), min(uint64(to), snap.end)) {
			if err == nil {
				rows, err = block.image.AppendRows(rows[:0], block.index, uint64(from), min(uint64(to), snap.end))
			}
			var m *schema.Mapping
			if err == nil {
				m, err = snap.mapping(snap.pinned.stored)
			}
			if m != nil {
				converted, err = m.Append(converted[:0], rows)
				rows, converted = converted, rows
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if len(rows) > 0 && !yield(rows, nil) {
				return
			}
		}
	}
}

type baseBlock struct {
	image *basefile.Image
	index int
}

// baseBlocks yields the blocks that may have records of [from, to). An error ends the loop.
func (snap *Snapshot) baseBlocks(from, to uint64) iter.Seq2[baseBlock, error] {
	return func(yield func(baseBlock, error) bool) {
		if from >= min(to, uint64(snap.Horizon())) {
			return
		}
		image, err := snap.baseImage()
		if err != nil {
			yield(baseBlock{}, err)
			return
		}
		for i := image.Find(from); i < image.Blocks(); i++ {
			if snap.closed.Load() { // the caller may have closed the snapshot inside its loop
				yield(baseBlock{}, ErrClosed)
				return
			}
			if first, _ := image.BlockRange(i); first >= to || !yield(baseBlock{image, i}, nil) {
				return
			}
		}
	}
}

// baseParts yields each run of surviving records in [from, to). It reports whether the loop continues.
func (snap *Snapshot) baseParts(from, to uint64, yield func(Part, error) bool) bool {
	var runs []basefile.Run
	for block, err := range snap.baseBlocks(from, to) {
		if runs = runs[:0]; err == nil {
			runs, err = block.image.AppendRuns(runs, block.index, from, to)
		}
		if err != nil && !yield(Part{}, err) {
			return false
		}
		for _, r := range runs {
			if !yield(Part{n: snap, inBase: true, index: r.Position, First: Seq(r.First), End: Seq(r.End)}, nil) {
				return false
			}
		}
	}
	return true
}

// acquireFromBase copies the part's records, in the schema of the base file.
func (p Part) acquireFromBase() (segment.Segment, error) {
	image, err := p.n.baseImage()
	if err != nil {
		return segment.Segment{}, err
	}
	rows, err := image.AppendRun(nil, p.index, p.Len())
	if err != nil {
		return segment.Segment{}, err
	}
	return segment.FromRows(p.n.pinned.stored, uint64(p.First), rows).Leased(&p.n.lease), nil
}

func (snap *Snapshot) getFromBase(dst []byte, seq Seq) ([]byte, error) {
	for row, err := range snap.BaseRows(seq, seq+1) {
		return append(dst, row...), err
	}
	return dst, &DroppedError{From: seq, To: seq + 1, Reason: metafile.ReasonCompacted}
}

func (p Part) baseTime() (ts int64, ok bool) {
	g, err := p.acquireFromBase()
	if err != nil {
		return 0, false
	}
	row, err := g.Record(nil, 0)
	if err != nil {
		return 0, false
	}
	return schema.Time(row), true
}

// overtaken reports whether an iterator's error means that compaction in another process unlinked a file of the
// snapshot. The surviving records are in a newer snapshot.
func overtaken(err error) bool {
	gap, ok := errors.AsType[*DroppedError](err)
	return ok && metafile.KindOf(gap.Reason) == metafile.DropCompacted
}

// addBase adds the base file to the statistics. An error in reading the file is added to FilesErr.
func (st *Stats) addBase(snap *Snapshot) {
	if snap.v.base == nil {
		return
	}
	image, err := snap.baseImage()
	if err != nil {
		st.FilesErr = errors.Join(st.FilesErr, err)
		return
	}
	st.Base = baseOf(image.Header)
	st.Records, st.Dropped, st.Bytes = image.Count, st.Dropped-image.Count, image.Size()
	st.MinTime, st.MaxTime = image.MinTime, image.MaxTime
}
