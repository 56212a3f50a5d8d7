package verify

import (
	"bytes"
	"encoding/binary"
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

// FileSchemas is the kind of schemas.json in a FileMap.
const FileSchemas = "schemas"

// ownTag reports whether a file with this tag belongs to the stream, in any version of its schema.
func (d *dirState) ownTag(tag uint32) bool {
	return tag == d.tag || d.known && d.history.StoredByTag(d.id, tag) != nil
}

// schemaOf returns the schema of a sealed file, given the file's first bytes and the first sequence number in its name.
// It uses the version that the header's tag names or, if the tag is corrupt, the version of the first record. It
// returns nil if the stream's schema is unknown.
func (d *dirState) schemaOf(head []byte, first uint64) *schema.Schema {
	if !d.known {
		return nil
	}
	if len(head) >= headerSize {
		if s := d.history.StoredByTag(d.id, binary.LittleEndian.Uint32(head[56:])); s != nil {
			return s
		}
	}
	return d.history.Version(d.history.At(first)).Stored
}

// earlierJournal reports whether a write-ahead log uses an earlier schema version. Its records were sealed before the
// schema changed, so recovery ignores the log.
func (d *dirState) earlierJournal(h journal.Header) bool {
	if !d.known || h.ID != d.id || h.Tag == d.tag {
		return false
	}
	s := d.history.StoredByTag(d.id, h.Tag)
	return s != nil && s.Width() == int(h.Width)
}

// journalSize reports whether size is valid for an unused write-ahead log in any schema version.
func (d *dirState) journalSize(size int64) bool {
	for n := 1; n <= d.history.Len(); n++ {
		if _, whole := journal.Capacity(size, d.history.Version(n).Stored.Width()); whole {
			return true
		}
	}
	return false
}

// inferVersions recovers the schema history from its second copy, schemas.json, when stream.json is lost. If the schema
// has evidently changed and that copy is missing or too old, inferVersions leaves the settings unknown. A guess would
// give wrong defaults to old records, and a wrong version to old clients.
func (d *dirState) inferVersions(fsys disk.FS, footers []segment.Meta) {
	path := filepath.Join(d.dir, metafile.SchemasFile)
	b, err := streamdir.Read(fsys, path, streamdir.SmallMax)
	changed := !notExist(err) || bytes.Contains(d.streamBytes, []byte(`"schemas"`))
	copied, err := metafile.DecodeSchemas(path, b)
	usable := err == nil && (d.known && copied.ID == d.stream.ID || !d.known && d.provenBy(copied))
	if usable {
		m := d.stream
		if !d.known { // no segment footer gave the settings, so take them from the write-ahead logs
			m = d.fromJournals(copied.ID)
		}
		d.setStream(m.WithVersions(copied.Schemas))
	}
	unknownFooter := func(m segment.Meta) bool { return m.ID == d.id && !d.ownTag(m.Schema.Tag(m.ID)) }
	if changed && !usable ||
		d.known && (slices.ContainsFunc(footers, unknownFooter) || d.hasUnknownJournal(d.history, d.id)) {
		d.known, d.schema, d.history, d.tag, d.stream, d.versionsLost = false, nil, nil, 0, metafile.Stream{}, true
	}
}

var errOutdated = &disk.CorruptError{Offset: -1, Detail: "an older copy: it lacks a schema version of the records"}

// detectOutdated detects a stream.json that is valid but predates a schema change, as after a restore from a backup.
// Otherwise the files of later schema versions would seem to belong to another stream.
func (d *dirState) detectOutdated(fsys disk.FS) {
	path := filepath.Join(d.dir, metafile.SchemasFile)
	b, err := streamdir.Read(fsys, path, streamdir.SmallMax)
	if err != nil {
		return
	}
	copied, err := metafile.DecodeSchemas(path, b)
	if err != nil || copied.ID != d.stream.ID || copied.Schemas.Len() <= d.history.Len() ||
		!copied.Schemas.Extends(d.history) {
		return
	}
	later := func(tag uint32) bool { return !d.ownTag(tag) && copied.Schemas.StoredByTag(d.id, tag) != nil }
	laterJournal := func(j *journalFile) bool {
		h, ok, err := journal.DecodeHeaders(j.data)
		return ok && err == nil && later(h.Tag)
	}
	laterSegment := func(e disk.Entry) bool {
		if _, ok := segment.ParseName(e.Name); !ok || !e.Regular {
			return false
		}
		h, err := segment.DecodeHeader(readPart(fsys, filepath.Join(d.dir, e.Name), headerSize))
		return err == nil && later(h.Tag)
	}
	if slices.ContainsFunc(d.journals, laterJournal) || slices.ContainsFunc(d.entries, laterSegment) {
		d.streamErr = errOutdated
		d.setStream(d.stream.WithVersions(copied.Schemas))
	}
}

// provenBy reports whether copied.Schemas, the history read from schemas.json, has the schema of every sealed file.
func (d *dirState) provenBy(copied metafile.Schemas) bool {
	id, _ := metafile.ParseID(copied.ID) // DecodeSchemas has validated the ID
	return !slices.ContainsFunc(d.tags, func(tag uint32) bool { return copied.Schemas.StoredByTag(id, tag) == nil })
}

// fromJournals returns the settings of the stream with this ID, as far as its write-ahead logs reveal them.
func (d *dirState) fromJournals(id string) metafile.Stream {
	m := metafile.Stream{ID: id, Capacity: 1 << 16, Durability: streamdir.Durabilities[modeCommit],
		Layout: segment.Columns.String()}
	newest := uint64(0)
	for _, j := range d.journals {
		h, ok, err := journal.DecodeHeaders(j.data)
		if !ok || err != nil || metafile.FormatID(h.ID) != id || h.Generation < newest {
			continue
		}
		newest = h.Generation
		m.Durability = streamdir.Durabilities[min(int(h.Mode), len(streamdir.Durabilities)-1)]
		if c, ok := journal.Capacity(j.size, int(h.Width)); ok {
			m.Capacity = c
		}
	}
	return m
}

// hasUnknownJournal reports whether the stream with this ID has a write-ahead log in a schema version that h lacks.
func (d *dirState) hasUnknownJournal(h *schema.History, id [16]byte) bool {
	return slices.ContainsFunc(d.journals, func(j *journalFile) bool {
		header, ok, err := journal.DecodeHeaders(j.data)
		return ok && err == nil && header.ID == id && h.StoredByTag(id, header.Tag) == nil
	})
}

// whyUnknown explains why a repair cannot write stream.json.
func (d *dirState) whyUnknown() string {
	if d.versionsLost {
		return "the schema has changed or has long names, and only stream.json and " + metafile.SchemasFile +
			" record its versions and defaults: put a copy of one of them back, or repair from a backup that was " +
			"taken after the last change"
	}
	return "the schema cannot be recovered from this file or from any column file"
}

// hasVersionsOf reports whether the backup's schema history agrees with the stream's files.
func (b *backup) hasVersionsOf(r *planner) bool {
	h := b.stream.Versions()
	if r.known && (r.streamErr == nil || r.stream.Schemas != nil) {
		return r.history.Extends(h) || h.Extends(r.history)
	}
	if r.known {
		return h.StoredByTag(b.id, r.tag) != nil
	}
	unknown := func(tag uint32) bool { return h.StoredByTag(b.id, tag) == nil }
	return !slices.ContainsFunc(r.tags, unknown) && !r.hasUnknownJournal(h, b.id) &&
		(!r.versionsLost || metafile.NeedsSchemasFile(h))
}

// readSchemas checks schemas.json, the second copy of the schema history. A missing or outdated copy is not a problem,
// because a writer recreates it.
func (d *dirState) readSchemas(fsys disk.FS) error {
	b, err := d.readFile(fsys, metafile.SchemasFile, streamdir.SmallMax)
	if notExist(err) || errors.Is(err, errUnread) {
		return nil
	}
	if err == nil {
		_, d.schemasErr = metafile.DecodeSchemas(metafile.SchemasFile, b)
	}
	return err
}

func (a *audit) auditSchemas() {
	if err := a.schemasErr; err != nil {
		a.problem(Problem{File: metafile.SchemasFile, Kind: kindOfError(err, KindMetadata), Offset: -1,
			Detail: detailOf(err)})
	}
}

// schemasFile plans to replace a corrupt schemas.json, the second copy of the schema history.
func (r *planner) schemasFile() error {
	if r.schemasErr == nil {
		return nil
	}
	if !metafile.NeedsSchemasFile(r.stream.Versions()) {
		r.aside(metafile.SchemasFile, 0, 0, "the stream has one schema version")
		return nil
	}
	b, err := metafile.Schemas{ID: r.stream.ID, Schemas: r.history}.Encode()
	r.made[metafile.SchemasFile] = true
	r.do.metadata = append(r.do.metadata, rewrite{at: -1, data: b,
		Op: OpRebuild, File: metafile.SchemasFile, Detail: "from " + metafile.StreamFile})
	return err
}
