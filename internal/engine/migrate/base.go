package migrate

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/compaction"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

var errSpreadCompacted = fmt.Errorf("%w: a compacted stream cannot be spread over other partitions: "+
	"its records would lose their sequence numbers; append its latest records to a new set", stream.ErrOption)

// settleCompaction gives the new stream the old one's compaction, under the new names of its fields.
func (m *migration) settleCompaction() error {
	c, versions := m.old.Compaction, m.old.Versions()
	if c.IsZero() || c.Key == metafile.KeyLost {
		m.meta.Compaction = metafile.Compaction(c)
		return nil
	}
	original := versions.Version(1).Schema
	rule, err := compaction.Parse(original, c.Key, c.Tombstone)
	if err != nil {
		return err
	}
	moved := map[int]int{}
	for _, field := range rule.Fields() {
		old, _ := versions.Index(m.convert.from, original.Field(field).Name) // it cannot be retired
		moved[field] = m.convert.target(old)
		if moved[field] < 0 {
			return fmt.Errorf("%w: the new schema lacks the values of %s, which compaction uses", stream.ErrOption,
				m.convert.from.MemberOf(old).Name)
		}
		if null := m.convert.fields[moved[field]].null; null != nil {
			rule.Respell(field, null.old, string(m.convert.to.Field(moved[field]).AppendValue(nil, null.new)))
		}
		if m.convert.fields[moved[field]].isTime && m.convert.to.Unit() != original.Unit() && c.Tombstone != "" {
			return fmt.Errorf("%w: the unit cannot change, because compaction uses the time field %s", stream.ErrOption,
				m.convert.from.Field(old).Name)
		}
	}
	for _, s := range m.convert.ids {
		uses := func(f schema.Member) bool {
			i, ok := versions.Index(original, f.Name)
			return ok && slices.Contains(rule.Key, i)
		}
		s.isKey = uses(s.from)
		if s.low.Name != "" && s.isKey != uses(s.low) {
			return fmt.Errorf("%w: the compaction key has only one half of %s", stream.ErrOption, s.to.Name)
		}
	}
	c.Key, c.Tombstone = rule.Format(m.convert.to, func(field int) int { return moved[field] })
	m.meta.Compaction = metafile.Compaction(c)
	return c.Validate(m.convert.to, m.meta.Retention)
}

// copyBase converts the old stream's base file. It first removes what an earlier run copied of that range.
func (m *migration) copyBase(snap *stream.Snapshot) error {
	old, err := snap.Base()
	if err != nil || old.Horizon == 0 {
		return err
	}
	entries, err := m.fsys.ReadDir(m.dest)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if first, ok := segment.ParseName(e.Name); ok && first < uint64(old.Horizon) || basefile.IsName(e.Name) {
			if err := m.fsys.Remove(filepath.Join(m.dest, e.Name)); err != nil {
				return err
			}
		}
	}
	h := basefile.Header{ID: m.seg.ID, Tag: m.seg.Schema.Tag(m.seg.ID), Width: m.seg.Schema.Width(),
		From: uint64(old.From), Horizon: uint64(old.Horizon), Purge: uint64(old.Purge)}
	temp := filepath.Join(m.dest, basefile.Name(h.Horizon, 0)+disk.TempSuffix)
	err = disk.Make(m.fsys, temp, true, func(f disk.File) (err error) {
		h, err = m.writeBase(snap, basefile.NewWriter(f, h))
		return err
	})
	if err == nil {
		err = m.compareBase(snap, temp)
	}
	if err == nil {
		err = m.fsys.Rename(temp, filepath.Join(m.dest, h.Name()))
	}
	if err != nil {
		return err
	}
	m.base = &metafile.Base{From: h.From, Horizon: h.Horizon, Purge: h.Purge, Checksum: h.Checksum,
		Settings: m.meta.Compaction}
	m.report.Copied += h.Count
	m.report.Compared += h.Count
	return m.fsys.SyncDir(m.dest)
}

// eachBaseBlock calls f with the converted rows of each block of the old base.
func (m *migration) eachBaseBlock(snap *stream.Snapshot, f func(rows []byte) error) error {
	var converted []byte
	for rows, err := range snap.BaseRows(0, snap.End()) {
		if err != nil {
			return fmt.Errorf("repair the old stream first: %w", err)
		}
		if converted, err = m.convert.append(converted[:0], rows); err != nil {
			return err
		}
		if err := errors.Join(f(converted), m.ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

func (m *migration) writeBase(snap *stream.Snapshot, w *basefile.Writer) (basefile.Header, error) {
	rule, err := compaction.Parse(m.seg.Schema, m.meta.Compaction.Key, m.meta.Compaction.Tombstone)
	if m.old.Compaction.Key == metafile.KeyLost {
		rule, err = &compaction.Rule{}, nil
	}
	if err == nil {
		err = rule.SetNulls(rule.Nulls(schema.NewHistory(m.seg.Schema).WithMeanings(m.meta.Meanings)))
	}
	if err != nil {
		return basefile.Header{}, err
	}
	w.Header.OldestTombstone = w.Header.Horizon
	err = m.eachBaseBlock(snap, func(rows []byte) error {
		for row := range slices.Chunk(rows, w.Header.Width) {
			if rule.IsTombstone(m.seg.Schema, row) {
				w.Header.OldestTombstone = min(w.Header.OldestTombstone, schema.Seq(row))
			}
			if err := w.Add(row); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return basefile.Header{}, err
	}
	return w.Finish()
}

// compareBase reads the new base back from disk. Its blocks have the same records as the old one's.
func (m *migration) compareBase(snap *stream.Snapshot, path string) error {
	f := basefile.NewFile(m.fsys, path)
	image, err := f.Acquire()
	if err != nil {
		return err
	}
	defer f.Evict()
	defer f.Release()
	var got []byte
	return m.eachBaseBlock(snap, func(want []byte) (err error) {
		got, err = image.AppendRows(got[:0], image.Find(schema.Seq(want)), 0, image.Horizon)
		if err == nil && !bytes.Equal(got, want) {
			err = &stream.CorruptError{Path: path, Offset: -1, Detail: "not what the old stream has"}
		}
		return err
	})
}

// withBase names the new base in d. Its tombstones start a new lifetime.
func (m *migration) withBase(d metafile.Drops) metafile.Drops {
	if m.base == nil {
		return d
	}
	m.report.FirstSeq = stream.Seq(m.base.From)
	return d.WithBase(*m.base, now(), m.meta.Compaction.TombstoneLifetime)
}
