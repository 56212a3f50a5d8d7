package verify

import (
	"errors"
	"fmt"
	"math"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// A backup is a copy of the stream, from which a repair takes what is lost.
type backup struct {
	dir    string
	stream metafile.Stream
	id     [16]byte

	drops metafile.Drops // empty if its drops.json cannot be read
}

func openBackup(fsys disk.FS, dir string) (*backup, error) {
	b, err := streamdir.Read(fsys, filepath.Join(dir, metafile.StreamFile), streamdir.SmallMax)
	if notExist(err) {
		return nil, fmt.Errorf("%w: no stream in %s to restore records from", ErrNotFound, dir)
	}
	if err != nil {
		return nil, err
	}
	m, err := metafile.DecodeStream(filepath.Join(dir, metafile.StreamFile), b)
	if err == nil {
		err = checkStream(m)
	}
	if err != nil {
		return nil, err
	}
	id, err := metafile.ParseID(m.ID)
	from := &backup{dir: dir, stream: m, id: id}
	path := filepath.Join(dir, metafile.DropsFile)
	if b, err := streamdir.Read(fsys, path, streamdir.SmallMax); err == nil {
		if d, err := metafile.DecodeDrops(path, b); err == nil && d.ID == m.ID {
			from.drops = d
		}
	}
	return from, err
}

// errOtherStream: the backup is no copy of this stream.
var errOtherStream = errors.New("ledger: the backup is of another stream")

// fits reports whether the backup is of the stream, as far as anything says what that is.
func (b *backup) fits(r *planner) error {
	if r.known && b.id != r.id || !r.versionsLost && !b.hasVersionsOf(r) {
		return fmt.Errorf("%w: %s is a copy of %s", errOtherStream, b.dir, b.stream.ID)
	}
	if !b.hasVersionsOf(r) {
		return fmt.Errorf("%w, or was taken before the last schema change: %s is a copy of %s",
			errOtherStream, b.dir, b.stream.ID)
	}
	return nil
}

// fromBackup plans to write what the backup has and this stream has lost: numbers that
// neither a file nor one of found has, also those that drops.json names as lost. What
// retention took stays away. On a Commit stream no number is ever used twice, so that
// records above its end, whose journals are gone, come back, too.
func (r *planner) fromBackup(found []journalRun, end uint64) error {
	if r.commit() {
		end = math.MaxUint64
	}
	lost := streamdir.Lost(r.drops)
	entries, err := r.do.fsys.ReadDir(r.do.backup.dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		first, ok := segment.ParseName(e.Name)
		if !ok || !e.Regular {
			continue
		}
		path := filepath.Join(r.do.backup.dir, e.Name)
		head, _, err := streamdir.ReadHead(r.do.fsys, path, headerSize)
		if err != nil {
			return err
		}
		h, err := segment.DecodeHeader(head)
		if err != nil || h.Legacy || !r.ownTag(h.Tag) {
			continue
		}
		wanted := r.wanted(found, lost, h.First, min(h.End(), end))
		if len(wanted) == 0 {
			continue
		}
		k, err := r.image(path, first)
		if err != nil {
			return err
		}
		if k == nil {
			continue // damaged there, too
		}
		for _, g := range wanted {
			r.drops = r.drops.Without(g.From, g.To)
			r.gone, r.returned = streamdir.Dropped(r.drops), true
			r.write(k.schema, h.Layout(), h.Flags, h.SealedAt, g, "from "+path,
				func() ([]byte, error) { return k.rows(g.From, g.To) })
		}
	}
	return nil
}

// rangeInBackup returns the range of the backup's copy of a segment, or else fallback and false. A
// backup seals the records of the journals too, so a file of another size is not a copy.
func (r *planner) rangeInBackup(f *segmentFile, fallback journal.Range) (journal.Range, bool) {
	if r.do.backup == nil {
		return fallback, false
	}
	head, size, err := streamdir.ReadHead(r.do.fsys, filepath.Join(r.do.backup.dir, f.name), headerSize)
	if err != nil || size != f.size {
		return fallback, false
	}
	h, err := segment.DecodeHeader(head)
	if err != nil || h.Legacy || !r.ownTag(h.Tag) || h.First != f.first {
		return fallback, false
	}
	return journal.Range{From: h.First, To: h.End()}, true
}

// wanted returns what of [from, to) nothing here has.
func (r *planner) wanted(found []journalRun, lost journal.Ranges, from, to uint64) []journal.Range {
	var have journal.Ranges // of this file's numbers
	for _, x := range r.have {
		lo, hi := max(x.From, from), min(x.To, to)
		for _, g := range lost.Gaps(lo, hi) { // what was given up for damage is wanted
			have = have.Add(g.From, g.To)
		}
	}
	for _, f := range r.seen {
		have = have.Add(max(f.First, from), min(f.End, to))
	}
	for _, x := range found {
		have = have.Add(max(x.from, from), min(x.to, to))
	}
	return have.Gaps(from, to)
}
