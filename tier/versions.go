package tier

import (
	"fmt"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// currentInfo reads the stream's settings again. Those in t.info are from Open, and the schema may have
// changed since.
func (t *Tier) currentInfo() (stream.Info, error) {
	info, err := stream.ReadInfo(t.dir)
	if err == nil && info.ID != t.info.ID {
		err = fmt.Errorf("%w: %s", stream.ErrStreamChanged, t.dir)
	}
	if err == nil {
		t.versions.Store(info.Versions())
	}
	return info, err
}

// Versions returns the current schema history of the stream in the Tier's directory. It sends no request.
func (t *Tier) Versions() (*schema.History, error) {
	info, err := t.currentInfo()
	if err != nil {
		return nil, err
	}
	return info.Versions(), nil
}

// openIn opens a segment of any schema version. If that fails, it tries again with the versions that the
// stream has gained since they were last read.
func (t *Tier) openIn(fsys disk.FS, path string) (*segment.File, error) {
	known := t.versions.Load()
	f, err := segment.OpenIn(fsys, path, known, t.info.ID)
	if err == nil {
		return f, nil
	}
	if now, verr := t.Versions(); verr == nil && now.Len() != known.Len() {
		return segment.OpenIn(fsys, path, now, t.info.ID)
	}
	return nil, err
}

// openLocal opens the sealed segment on this disk that starts at first.
func (t *Tier) openLocal(first uint64) (*segment.File, error) {
	return t.openIn(t.fsys, segmentPath(t.dir, first))
}

// checkVersion returns ErrForked unless the stream has the schema version of a segment in the bucket.
func (t *Tier) checkVersion(h *schema.History, e manifestEntry) error {
	if h.StoredByTag(t.info.ID, e.header().Tag) == nil {
		return fmt.Errorf("%w: the records from %d have a schema version that this copy lacks; restore the stream",
			ErrForked, e.First)
	}
	return nil
}

// storedAt returns the schema in which the record seq is stored.
func storedAt(h *schema.History, seq uint64) *schema.Schema { return h.Version(h.At(seq)).Stored }

// versionEnd returns the end of the records below end that are stored in the same version as seq.
func versionEnd(h *schema.History, seq, end uint64) uint64 {
	if n := h.At(seq); n < h.Len() {
		return min(end, h.Version(n+1).From)
	}
	return end
}

// storedRows appends a batch's records to dst as they are stored, whatever the version of its snapshot.
func storedRows(dst []byte, b stream.Batch) ([]byte, error) {
	b.Segment().Recheck()
	return b.Segment().Stored().Rows(dst, 0, b.Len())
}

// altered reports whether the files are those of a stream with several schema versions.
func (f *smallFiles) altered() bool {
	m, err := metafile.DecodeStream(metafile.StreamFile, f.content[metafile.StreamFile])
	return err == nil && m.Schemas != nil
}

// extended reports whether the files are those of a stream with IDs or long names.
func (f *smallFiles) extended() bool {
	m, err := metafile.DecodeStream(metafile.StreamFile, f.content[metafile.StreamFile])
	return err == nil && m.Extended()
}

// noteSchema raises the root's version to the one that the files need.
func (r *manifest) noteSchema(f *smallFiles) {
	r.Altered = r.Altered || f.altered()
	r.extended = r.extended || f.extended()
}
