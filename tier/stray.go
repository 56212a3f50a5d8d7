package tier

import (
	"context"
	"errors"

	"example.com/ledger/internal/disk"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// fetchStray downloads an unlisted segment to path and returns its entry. No root vouches for it, so all
// of it is checked: it must be a valid segment of the stream, with the records that its key names.
func (s *store) fetchStray(ctx context.Context, x stray, h *schema.History, id [16]byte, path string) (Entry, error) {
	o, err := s.locate(ctx, x.key)
	if err != nil {
		return Entry{}, err
	}
	if o.Size < segment.HeaderSize {
		return Entry{}, s.corrupt(x.key, errors.New("shorter than a header"))
	}
	head, err := s.get(ctx, x.key, 0, segment.HeaderSize)
	if err != nil {
		return Entry{}, err
	}
	tail, err := s.get(ctx, x.key, max(0, o.Size-footerMax), footerMax)
	if err != nil {
		return Entry{}, err
	}
	sum, err := s.sumOf(ctx, x.key, o)
	if err != nil {
		return Entry{}, err
	}
	e, err := newEntry(storedAt(h, x.first), head, tail, o.Size, sum)
	if err == nil && e.key() != x.key {
		err = errors.New("not the records that its key names")
	}
	if err != nil {
		return Entry{}, s.corrupt(x.key, err)
	}
	if _, err := s.download(ctx, disk.OS(), e, path); err != nil {
		return Entry{}, err
	}
	f, err := segment.OpenIn(path, h, id)
	if err == nil {
		defer f.Evict()
		err = f.Check(ctx)
	}
	if errors.Is(err, ErrCorrupt) {
		err = s.corrupt(x.key, err)
	}
	return e, err
}
