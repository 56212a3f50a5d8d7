package httpapi

import (
	"errors"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/server"
)

// journals answers with the files in which appends arrive, and what each is for now.
func (c *call) journals() error {
	head := []listing.Column{{Name: "file"}, {Name: "state"}, {Name: "first_seq", Kind: listing.Exact},
		{Name: "bytes", Kind: listing.Number}, {Name: "generation", Kind: listing.Exact}}
	return c.table(head, nil, func(s *server.Handle, write func(*listing.Row) error) error {
		snap, err := s.Snapshot()
		if err != nil {
			return err
		}
		segments, err := snap.Segments()
		if err = errors.Join(err, snap.Close()); err != nil {
			return err
		}
		states := map[uint64]string{} // of segments that are in memory, by their first record
		for _, s := range segments {
			if s.State != "sealed" {
				states[uint64(s.First)] = s.State
			}
		}
		var row listing.Row
		for n := range journal.Ring {
			name := journal.Name(n)
			b, size, err := streamdir.ReadHead(disk.OS(), filepath.Join(s.Dir(), name), journal.FramesAt)
			if errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if err != nil {
				return err
			}
			h, valid, err := journal.DecodeHeaders(b)
			row.Reset()
			row.Text(name)
			state := states[h.First]
			switch {
			case err != nil || !valid:
				row.Text("empty")
				row.Empty()
			case state == "":
				row.Text("free") // its records are in a sealed segment
				row.Uint(h.First)
			default:
				row.Text(state)
				row.Uint(h.First)
			}
			row.Int(size)
			row.Uint(h.Generation)
			if err := write(&row); err != nil {
				return err
			}
		}
		return nil
	})
}

// A syncCount is how many syncs took so long.
type syncCount struct {
	UpTo  int64  `json:"up_to_us"` // microseconds; 0: longer than the one before
	Count uint64 `json:"count"`
}

// syncCounts leaves out the times that no sync took.
func syncCounts(t server.SyncTimes) []syncCount {
	list := []syncCount{}
	for i, n := range t.Counts {
		if n == 0 {
			continue
		}
		upTo := server.SyncBound(i).Microseconds()
		if i == len(t.Counts)-1 {
			upTo = 0
		}
		list = append(list, syncCount{upTo, n})
	}
	return list
}
