package segment

import (
	"example.com/ledger/internal/disk"
	"example.com/ledger/schema"
)

// OpenIn is Open for a file of the stream id in any version of its schema. The file's tag selects the
// version, which File.Schema returns.
func OpenIn(path string, h *schema.History, id [16]byte) (*File, error) {
	return openIn(disk.OS(), path, h, id)
}

func openIn(fsys disk.FS, path string, h *schema.History, id [16]byte) (*File, error) {
	f, err := open(fsys, path)
	if err != nil {
		return nil, err
	}
	if s := h.StoredByTag(id, f.h.Tag); s != nil {
		return f.withSchema(s, f.h.Tag)
	}
	s := h.Newest().Stored
	return f.withSchema(s, s.Tag(id))
}

// OpenIn is the function OpenIn on another file system.
func (internalAPI) OpenIn(fsys disk.FS, path string, h *schema.History, id [16]byte) (*File, error) {
	return openIn(fsys, path, h, id)
}
