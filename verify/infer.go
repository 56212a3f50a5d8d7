package verify

import (
	"bytes"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// hasRemains reports whether a directory without stream.json has anything of a
// stream. A journal without a header is what an interrupted creation leaves.
func (d *dirState) hasRemains() bool {
	for _, e := range d.entries {
		if _, ok := segment.ParseName(e.Name); ok && e.Regular || e.Name == metafile.DropsFile {
			return true
		}
	}
	return slices.ContainsFunc(d.journals, func(j *journalFile) bool { return j.header.Generation != 0 })
}

// foreign reports whether there are files with records, and none is of the stream
// that stream.json names.
func (d *dirState) foreign(fsys disk.FS) bool {
	others := false
	for _, j := range d.journals {
		if h, ok, err := journal.DecodeHeaders(j.data); ok && err == nil {
			if h.ID == d.id && d.ownTag(h.Tag) {
				return false
			}
			others = true
		}
	}
	for _, e := range d.entries {
		if _, ok := segment.ParseName(e.Name); !ok || !e.Regular {
			continue
		}
		h, err := segment.DecodeHeader(readPart(fsys, filepath.Join(d.dir, e.Name), headerSize))
		if err == nil && d.ownTag(h.Tag) {
			return false
		}
		others = others || err == nil && !h.Legacy
	}
	return others
}

// infer finds out what the stream is from its column files: what most of them say.
func (d *dirState) infer(fsys disk.FS) error {
	votes := map[[16]byte]int{}
	found := map[[16]byte]segment.Meta{}
	var footers []segment.Meta
	defer func() { d.inferVersions(fsys, footers) }()
	layout := segment.Columns // a packed stream may have files of columns, too
	for _, e := range d.entries {
		if _, ok := segment.ParseName(e.Name); !ok || !e.Regular {
			continue
		}
		path := filepath.Join(d.dir, e.Name)
		if h, err := segment.DecodeHeader(readPart(fsys, path, headerSize)); err == nil && !h.Legacy {
			d.tags = append(d.tags, h.Tag)
		}
		f, m, err := segment.OpenSelfOn(fsys, path)
		switch {
		case err == nil:
			if f.Layout() == segment.Packed {
				layout = segment.Packed
			}
			votes[m.ID]++
			found[m.ID], footers = m, append(footers, m)
		case errors.Is(err, segment.ErrCorrupt), errors.Is(err, segment.ErrRows), errors.Is(err,
			segment.ErrVersion), notExist(err):
		default:
			return err
		}
	}
	best, most := segment.Meta{}, 0
	for id, n := range votes {
		if n > most || n == most && bytes.Compare(id[:], best.ID[:]) < 0 {
			best, most = found[id], n
		}
	}
	if most == 0 {
		d.guess()
		return nil
	}
	m := metafile.Stream{ID: metafile.FormatID(best.ID), Schema: d.withLongNames(best.Schema),
		Capacity: int(best.Capacity), Durability: streamdir.Durabilities[modeCommit], Layout: layout.String()}
	for _, j := range d.journals {
		if h, ok, err := journal.DecodeHeaders(j.data); ok && err == nil && h.ID == best.ID &&
			int(h.Mode) < len(streamdir.Durabilities) {
			m.Durability = streamdir.Durabilities[h.Mode]
		}
	}
	d.setStream(m)
	return nil
}

// withLongNames returns a footer's schema with the names of a damaged stream.json, if their short forms agree.
func (d *dirState) withLongNames(stored *schema.Schema) *schema.Schema {
	var old struct{ Schema *schema.Schema }
	if json.Unmarshal(d.streamBytes, &old) == nil && stored.StoredAs(old.Schema) {
		return old.Schema
	}
	return stored
}

// guess takes id and schema from a damaged stream.json if the tag of a file of
// the stream proves them. What no file proves is as in a new stream.
func (d *dirState) guess() {
	var m metafile.Stream
	if json.Unmarshal(d.streamBytes, &m) != nil || m.Schema == nil {
		return
	}
	id, err := metafile.ParseID(m.ID)
	if err != nil {
		return
	}
	tag := m.Schema.Tag(id)
	proven := slices.ContainsFunc(d.tags, func(t uint32) bool { return t == tag })
	out := metafile.Stream{ID: m.ID, Schema: m.Schema, Capacity: m.Capacity,
		Durability: m.Durability, Layout: m.Layout}
	for _, j := range d.journals {
		h, ok, err := journal.DecodeHeaders(j.data)
		if !ok || err != nil || h.ID != id || h.Tag != tag {
			continue
		}
		proven = true
		out.Durability = streamdir.Durabilities[min(int(h.Mode), len(streamdir.Durabilities)-1)]
		if c, ok := journal.Capacity(int64(len(j.data)), int(h.Width)); ok {
			out.Capacity = c
		}
	}
	if _, err := segment.ParseLayout(out.Layout); err != nil {
		out.Layout = segment.Rows.String() // or a column file would have told all
	}
	if !slices.Contains(streamdir.Durabilities[:], out.Durability) {
		out.Durability = streamdir.Durabilities[modeCommit]
	}
	if proven && streamdir.CheckCapacity(out.Capacity, out.Schema.Width()) == nil {
		d.setStream(out)
	}
}
