package tier

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"example.com/ledger/segment"
)

// compareLocal returns ErrForked if the bucket has other records under the numbers of a local segment.
//
// Equal headers settle that. But a repair writes a file again, perhaps with another capacity or in several pieces, so
// different headers prove nothing. Then the records themselves are compared.
func (t *Tier) compareLocal(ctx context.Context, v *view, h segment.Header) error {
	differ := v.compare(ctx, h)
	if !errors.Is(differ, ErrForked) {
		return differ
	}
	same, err := t.sameRecords(ctx, v, h)
	if err != nil {
		return fmt.Errorf("compare segment [%d, %d) with the bucket's: %w", h.First, h.End(), err)
	}
	if !same {
		return differ
	}
	return nil
}

// sameRecords reports whether the bucket has all the records of a local segment.
func (t *Tier) sameRecords(ctx context.Context, v *view, h segment.Header) (bool, error) {
	entries, err := v.covering(ctx, h.First, h.End())
	if err != nil || entries == nil {
		return false, err
	}
	local, err := t.openLocal(h.First)
	if err != nil {
		return false, err
	}
	defer local.Evict()
	cache, err := OpenCache("", 0)
	if err != nil {
		return false, err
	}
	r := t.NewReader(ctx, cache)
	defer func() { _, _ = r.Close(), cache.Close() }() // they were only read
	for _, e := range entries {
		if e.header().Tag != h.Tag {
			return false, nil
		}
		stored, err := r.file(e)
		if err != nil {
			return false, err
		}
		if same, err := sameRows(local, stored); err != nil || !same {
			return false, err
		}
	}
	return true, nil
}

// rowsTogether is how many records sameRows holds of each file.
const rowsTogether = 4096

// sameRows reports whether two files agree on the records that both have.
func sameRows(a, b *segment.File) (bool, error) {
	var rows [2][]byte
	end := min(a.Header().End(), b.Header().End())
	for from := max(a.Header().First, b.Header().First); from < end; from += rowsTogether {
		for i, f := range []*segment.File{a, b} {
			g, err := f.Acquire()
			if err != nil {
				return false, err
			}
			lo := int(from - f.Header().First)
			rows[i], err = g.Stored().Rows(rows[i][:0], lo, lo+int(min(rowsTogether, end-from)))
			f.Release()
			if err != nil {
				return false, err
			}
		}
		if !bytes.Equal(rows[0], rows[1]) {
			return false, nil
		}
	}
	return true, nil
}

// covering returns the entries that have the records [from, to), or nil unless the root lists them all.
func (v *view) covering(ctx context.Context, from, to uint64) (entries []manifestEntry, _ error) {
	for from < to {
		e, ok, err := v.at(ctx, from)
		if err != nil || !ok || e.First > from {
			return nil, err
		}
		entries = append(entries, e)
		from = e.end()
	}
	return entries, nil
}
