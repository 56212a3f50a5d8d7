package segment

import (
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
)

// OpenIn is like Open, but accepts a file written in any schema version in h. id is the stream's ID. The tag in the
// file's header selects the version, which File.Schema returns.
func OpenIn(fsys disk.FS, path string, h *schema.History, id [16]byte) (*File, error) {
	f, err := open(disk.OrOS(fsys), path)
	if err != nil {
		return nil, err
	}
	if s := h.StoredByTag(id, f.h.Tag); s != nil {
		return f.withSchema(s, f.h.Tag)
	}
	s := h.Newest().Stored
	return f.withSchema(s, s.Tag(id))
}
