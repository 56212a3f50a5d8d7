package tier

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// fetchStray downloads an unlisted segment to path and returns its entry. No root vouches for it, so all
// of it is checked: it must be a valid segment of the stream, with the records that its key names.
func (s *store) fetchStray(ctx context.Context, fsys disk.FS, x stray, h *schema.History, id [16]byte,
	path string) (manifestEntry, error) {
	c, object, err := s.unlistedContent(ctx, x)
	if err != nil {
		return manifestEntry{}, err
	}
	var head, tail []byte
	var sum Sum
	err = disk.Replace(fsys, path, func(f disk.File) (err error) {
		sum, err = s.readFile(ctx, c, func(b []byte, off int64) error {
			if off == 0 {
				head = b
			}
			tail = append(tail, b[max(0, len(b)-footerMax):]...)
			_, err := f.WriteAt(b, off)
			return err
		})
		return err
	})
	if err != nil {
		return manifestEntry{}, err
	}
	e, err := newEntry(storedAt(h, x.first), head, tail, c.size, sum)
	e.Compressed = object
	if err == nil && e.key() != x.key {
		err = errors.New("not the records that its key names")
	}
	if err != nil {
		return manifestEntry{}, s.corrupt(x.key, err)
	}
	f, err := segment.OpenIn(fsys, path, h, id)
	if err == nil {
		defer f.Evict()
		err = f.Check(ctx)
	}
	if errors.Is(err, ErrCorrupt) {
		err = s.corrupt(x.key, err)
	}
	return e, err
}

// describeStray checks an unlisted segment in a temporary file, and returns its entry.
func (t *Tier) describeStray(ctx context.Context, x stray) (manifestEntry, error) {
	scratch, err := os.MkdirTemp("", "ledger-repair-")
	if err != nil {
		return manifestEntry{}, err
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	versions, err := t.Versions()
	if err != nil {
		return manifestEntry{}, err
	}
	return t.store.fetchStray(ctx, disk.OS(), x, versions, t.info.ID, filepath.Join(scratch, segment.Name(x.first)))
}
