package stream

import (
	"encoding/binary"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"sort"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// A badFile is a name of a segment whose content is not one.
type badFile struct {
	name  string
	first uint64
	size  int64
	err   error

	harmless bool // it has no byte but zeros, or drops.json names its records as lost
	layout   segment.Layout
	count    uint64 // of its records, if its header or its footer says it; else 0
}

// hasMore reports whether a damaged file may have records that replay didn't find.
func (d *dirState) hasMore(b badFile) bool {
	if b.first >= d.plan.Stop {
		return true
	}
	found := d.plan.Stop - b.first
	switch {
	case b.count > 0:
		return found < b.count
	case b.layout != segment.Packed && !d.packs():
		return b.size > segment.Size(d.storedAt(b.first), b.layout, found)
	}
	// The size of a packed file says nothing. But what replay found of its records is in a
	// journal, which had room for all of them.
	most := d.info.Capacity
	for _, s := range d.scans {
		room, _ := journal.Capacity(d.sizes[s.N], int(s.Header.Width))
		most = max(most, room)
	}
	return found < uint64(most)
}

// packs reports whether any of the stream's files may be packed.
func (d *dirState) packs() bool {
	return d.info.Layout == segment.Packed ||
		slices.ContainsFunc(d.files, func(f *segment.File) bool { return f.Layout() == segment.Packed })
}

// remains returns what a damaged file still says: its layout, and how many records it has, if
// its header or its footer is right.
func (d *dirState) remains(fsys disk.FS, name string) (segment.Layout, uint64) {
	path := filepath.Join(d.info.Dir, name)
	head, _, err := streamdir.ReadHead(fsys, path, segment.HeaderSize)
	if err != nil || len(head) < segment.HeaderSize {
		return d.info.Layout, 0
	}
	h, err := segment.DecodeHeader(head)
	if err == nil && d.history.StoredByTag(d.info.ID, h.Tag) != nil {
		return h.Layout(), h.Count
	}
	if l, n := d.byFooter(fsys, path); n > 0 {
		return l, n
	}
	if v := binary.LittleEndian.Uint16(head[4:]); string(head[:4]) == "OXLS" && 1 <= v && v <= 3 {
		return segment.Header{Version: v}.Layout(), 0
	}
	return d.info.Layout, 0
}

// byFooter returns what the footer says that ends a file of columns, packed or not; 0 records if
// none of this stream does.
func (d *dirState) byFooter(fsys disk.FS, path string) (segment.Layout, uint64) {
	f, err := fsys.Open(path)
	if err != nil {
		return 0, 0
	}
	defer f.Close()
	size, err := f.Size()
	first, _ := segment.ParseName(filepath.Base(path))
	stored := d.storedAt(first)
	b := make([]byte, segment.Header{Version: 2}.FooterSize(stored))
	at := size - int64(len(b))
	if err != nil || at < segment.HeaderSize {
		return 0, 0
	}
	if n, _ := f.ReadAt(b, at); n < len(b) {
		return 0, 0
	}
	foot, err := segment.DecodeFooter(b)
	if err != nil || foot.Meta.ID != d.info.ID || !foot.Meta.Schema.StoredAs(stored) {
		return 0, 0
	}
	if foot.Count == 0 { // the size says it
		n := sort.Search(int(min(size, math.MaxInt32)), func(n int) bool {
			return segment.Size(stored, segment.Columns, uint64(n)) >= size
		})
		if segment.Size(stored, segment.Columns, uint64(n)) != size {
			n = 0
		}
		return segment.Columns, uint64(n)
	}
	if _, err := foot.Locate(segment.Header{Version: 3, Count: foot.Count, FooterAt: at}); err != nil {
		return 0, 0
	}
	return segment.Packed, foot.Count
}

// refusal is the error of a stream that must not be written: something that was
// durable is not there, or a file's damage is not what a crash leaves.
func (d *dirState) refusal() error {
	if len(d.plan.Missing) > 0 {
		m := d.plan.Missing[0]
		e := &CorruptError{Offset: -1, From: m.From, To: m.To,
			Detail: "acknowledged records are missing; see verify and repair"}
		if a := d.plan.Absent()[0]; a != m {
			e.Detail = fmt.Sprintf("recovery stops because acknowledged records [%d, %d) are missing; "+
				"the journals still hold later records; see verify and repair", a.From, a.To)
		}
		for _, b := range d.bad {
			if b.first >= m.From && b.first < m.To {
				e.Path, e.Err = filepath.Join(d.info.Dir, b.name), b.err
			}
		}
		return e
	}
	for _, b := range d.bad {
		// A crash leaves a bad file only where seals aren't synced, or where a
		// journal still holds the records.
		if b.harmless || d.info.Durability == Os {
			continue
		}
		if d.hasMore(b) {
			return b.err
		}
	}
	return nil
}

// gapStart returns where the range begins that has seq and that no readable file or drop accounts for.
func (v *version) gapStart(seq uint64) (start uint64) {
	for _, f := range v.files {
		if f.end <= seq {
			start = max(start, f.end)
		}
	}
	for _, d := range v.drops {
		if d.To <= seq {
			start = max(start, d.To)
		}
	}
	return start
}
