package stream

import (
	"cmp"
	"fmt"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
)

// withSchemaChange returns i with the schema change c applied. alterDeeply later sets where the new version starts.
func (i Info) withSchemaChange(c schema.Change) (Info, error) {
	before := i.Versions()
	h, err := before.With(c, before.Newest().From)
	if err == nil {
		err = cmp.Or(h.CheckTags(i.ID), i.Compaction.CheckVersions(h))
	}
	if err != nil {
		return i, fmt.Errorf("%w: %w", ErrOption, err)
	}
	if h == before {
		return i, nil
	}
	return i.withHistory(h), nil
}

// prepareSchemaLocked returns info with its newest schema version set to start at the sequence number end. The caller
// must have sealed all records, and no background work may be running.
func (s *Stream) prepareSchemaLocked(info Info, end uint64) (Info, error) {
	// Recovery ignores the WAL files of earlier schema versions, so the sealed files become the only copy: sync them.
	if err := s.syncFilesLocked(s.unsyncedFiles, end); err != nil {
		return info, err
	}
	h, err := s.info.Versions().EndingAt(end).With(info.History.Change(info.History.Len()), end)
	if err != nil {
		return info, err
	}
	return info.withHistory(h), nil
}

// useInfoLocked installs info as the stream's settings. New WAL files and segments will use its newest schema.
func (s *Stream) useInfoLocked(info Info) {
	s.info = info
	if stored := info.stored(); stored != s.schema {
		s.schema, s.width, s.tag = stored, stored.Width(), stored.Tag(info.ID)
	}
	s.useRetentionLocked(info.Retention)
}

// useRetentionLocked sets the policy. A replica checks no times, because its leader has acknowledged the records.
func (s *Stream) useRetentionLocked(p retention.Policy) {
	s.info.Retention = p
	s.checksTimes = p.MaxAge > 0 && !s.info.AppendTime && !s.replica
}

// lowerVersionStarts repairs a restored stream.json that is newer than the records. If the file has a schema version
// that starts beyond the last record, that start is moved back to the end of the stream.
func (s *Stream) lowerVersionStarts() error {
	h := s.info.History
	// A replica needs no repair, because it will fetch the missing records.
	if h == nil || s.replica || h.Newest().From <= s.appended {
		return nil
	}
	info := s.info.withHistory(h.EndingAt(s.appended))
	if err := replaceSettings(s.fsys, info); err != nil {
		return err
	}
	s.info = info
	s.show(s.versions.files())
	return nil
}

// newestGeneration returns the highest generation number in the headers of the stream's WAL files, across all schemas.
func (d *dirState) newestGeneration() uint64 {
	newest := d.plan.Generation
	for _, f := range d.journals {
		h := f.header
		if f.err == nil && f.valid && h.ID == d.info.ID && d.history.StoredByTag(h.ID, h.Tag) != nil && !d.owns(&f) {
			newest = max(newest, h.Generation)
		}
	}
	return newest
}

func (d *dirState) storedAt(seq uint64) *schema.Schema {
	return d.history.Version(d.history.At(seq)).Stored
}

// saveSchemas updates the spare copy of the schema history. A failure is just reported as an event, because nothing but
// a repair needs that copy. The next Open retries.
func (s *Stream) saveSchemas(h *schema.History) {
	if err := streamdir.WriteSchemas(s.fsys, s.dir, s.id, h); err != nil {
		s.emit(Event{Kind: EventLost, Err: fmt.Errorf("%s is not up to date: %w", metafile.SchemasFile, err)})
	}
}
