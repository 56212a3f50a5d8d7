package streamdir

import (
	"bytes"
	"path/filepath"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/schema"
)

// WriteSchemas replaces the second copy of the history in dir, unless it is up to date or the stream needs none.
func WriteSchemas(fsys disk.FS, dir string, id [16]byte, h *schema.History) error {
	if !metafile.NeedsSchemasFile(h) {
		return nil
	}
	b, err := metafile.Schemas{ID: metafile.FormatID(id), Schemas: h}.Encode()
	old, _ := Read(fsys, filepath.Join(dir, metafile.SchemasFile), SmallMax)
	if err != nil || bytes.Equal(old, b) {
		return err
	}
	return Replace(fsys, dir, metafile.SchemasFile, disk.Content(b))
}
