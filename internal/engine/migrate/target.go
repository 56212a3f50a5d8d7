package migrate

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A target is one of the new streams of a spreading. Its origin says which records it has; what
// an interrupted run has written beyond that is written again.
type target struct {
	*migration
	lock  io.Closer
	parts []metafile.OriginPart // what it has of each old stream
	first uint64                // the number of the first of rows
	rows  []byte                // of the segment that isn't full
	new   int                   // how many of rows aren't on disk
}

func newTarget(x *spreading, dir, origin string) (*target, error) {
	old := x.readers[0].Info()
	for _, r := range x.readers { // retention must not delete records that were to be archived
		if old.Tier == "" {
			old.Tier = r.Info().Tier
		}
	}
	m := &migration{ctx: x.ctx, fsys: x.fsys, dir: old.Dir, dest: filepath.Clean(dir), o: x.o, old: old, origin: origin}
	if err := makeDest(x.fsys, m.dest); err != nil {
		return nil, err
	}
	lock, err := disk.LockStream(x.fsys, m.dest)
	if err != nil {
		return nil, err
	}
	t := &target{migration: m, lock: lock}
	if err := t.settle(); err != nil {
		_ = lock.Close()
		return nil, err
	}
	t.meta.Retention.BeforeSeq = 0 // numbers begin again
	t.parts = make([]metafile.OriginPart, max(len(x.readers), len(t.meta.Origin.Parts)))
	copy(t.parts, t.meta.Origin.Parts)
	return t, nil
}

// end is the number after the newest record.
func (t *target) end() uint64 { return t.first + uint64(len(t.rows)/t.meta.Schema.Width()) }

// resume removes what an interrupted run has written last, and reads the segment that isn't full.
func (t *target) resume(x *spreading) error {
	for i, n := range x.from {
		p := t.parts[i]
		id := x.readers[i].Info().ID
		err := n.Check(stream.Position{Stream: id, Lineage: p.Lineage, Seq: stream.Seq(p.Seq), Session: p.Session})
		if err != nil && p.Seq > 0 {
			return fmt.Errorf("%w: it has records that %s has no more: %w", ErrOther, x.readers[i].Info().Dir, err)
		}
	}
	entries, err := t.fsys.ReadDir(t.dest)
	if err != nil {
		return err
	}
	end := t.meta.Origin.End
	for _, e := range entries {
		first, ok := segment.ParseName(e.Name)
		if ok && first < end {
			t.first = first // the listing is sorted
		} else if ok {
			if err := t.fsys.Remove(filepath.Join(t.dest, e.Name)); err != nil {
				return err
			}
		}
	}
	if end-t.first == uint64(t.meta.Capacity) || end == 0 {
		t.first = end
		return nil
	}
	f, err := t.open(t.first)
	if err == nil {
		t.rows, err = t.checked(f, end)
	}
	if err == nil && t.end() != end {
		err = &stream.CorruptError{Path: t.dest, Offset: -1, From: t.end(), To: end,
			Detail: "records are missing: remove it and start again"}
	}
	return err
}

// checked returns a segment's records below end from the disk.
func (t *target) checked(f *segment.File, end uint64) ([]byte, error) {
	defer f.Evict()
	if err := f.Check(t.ctx); err != nil {
		return nil, err
	}
	return rowsOf(f, end)
}

// rowsOf returns a segment's records below end.
func rowsOf(f *segment.File, end uint64) ([]byte, error) {
	defer f.Evict()
	g, err := f.Acquire()
	if err != nil {
		return nil, err
	}
	defer f.Release()
	return g.Rows(nil, 0, int(min(end, f.Header().End())-f.Header().First))
}

// add appends a record in its new form.
func (t *target) add(x *spreading, rec []byte) error {
	schema.PutSeq(rec, t.end())
	t.rows = append(t.rows, rec...)
	t.new++
	t.report.Copied++
	if len(t.rows) < t.meta.Capacity*len(rec) {
		return nil
	}
	if err := t.flush(x); err != nil {
		return err
	}
	t.first, t.rows = t.end(), t.rows[:0]
	return t.replace(metafile.MigrationFile, t.meta.Encode)
}

// flush writes the newest segment, compares what is on disk with what was read, and notes which
// records the stream has.
func (t *target) flush(x *spreading) error {
	if t.new > 0 {
		f, err := t.put(&x.w, t.first, t.rows, 0)
		if err != nil {
			return err
		}
		got, err := t.checked(f, t.end())
		if err != nil {
			return err
		}
		if !bytes.Equal(got, t.rows) {
			return &stream.CorruptError{Path: f.Path(), Offset: -1, From: t.first, To: t.end(), Detail: "not what was written"}
		}
		t.report.Compared += uint64(len(got) / t.meta.Schema.Width())
		t.new = 0
	}
	for i, n := range x.from {
		at := n.Position(max(stream.Seq(t.parts[i].Seq), x.next[i]))
		t.parts[i] = metafile.OriginPart{Seq: uint64(at.Seq), Lineage: at.Lineage, Session: at.Session}
	}
	origin := *t.meta.Origin
	origin.Parts, origin.End = t.parts, t.end()
	t.meta.Origin = &origin
	return nil
}
