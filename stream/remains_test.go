package stream

import (
	"errors"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/segment"
)

// TestRemains: where a sealed file is damaged and only its journal has its records, a writer
// goes on if that has all of them, and refuses if it has only some, whatever is left to say
// how many there were.
func TestRemains(t *testing.T) {
	const file = "/s/00000000000000000000.seg"
	change := func(off int64, to ...byte) func(*testing.T, *sim.Disk) {
		return func(t *testing.T, d *sim.Disk) { overwrite(t, d, file, off, to) }
	}
	for _, layout := range []segment.Layout{segment.Columns, segment.Rows, segment.Packed} {
		for _, c := range []struct {
			name string
			hurt func(t *testing.T, d *sim.Disk)
		}{
			{"count", change(16, 9)},
			{"count and version", func(t *testing.T, d *sim.Disk) {
				change(16, 9)(t, d)
				version := map[segment.Layout]byte{segment.Rows: 1, segment.Columns: 2, segment.Packed: 3}[layout]
				change(4, version^1)(t, d)
			}},
			{"cut", func(t *testing.T, d *sim.Disk) { cutFile(t, d, file, 200) }},
			{"count, after the capacity was lowered", func(t *testing.T, d *sim.Disk) {
				change(16, 9)(t, d)
				lowerCapacity(t, d, 32)
			}},
		} {
			t.Run(layout.String()+"/"+c.name, func(t *testing.T) {
				for _, whole := range []bool{true, false} {
					d := sealedOnce(t, layout, 8)
					if !whole { // of eight frames the first five are left
						at := journal.FramesAt + 5*int64(journal.FrameSize+8*stampSchema.Width())
						overwrite(t, d, filepath.Join("/s", journalOf(t, d, 0)), at, make([]byte, 1000))
						unlink(t, d, metafile.CursorFile)
					}
					c.hurt(t, d)
					s, err := OpenOn(d.FS(), "/s", OpenOptions{})
					if err == nil {
						if end := s.Cursors().Appended; end != 64 {
							t.Errorf("the writer goes on at %d, and 64 records were acknowledged", end)
						}
						_ = s.Close()
					}
					if whole != (err == nil) || !whole && !errors.Is(err, ErrCorrupt) {
						t.Errorf("all records in the journal: %v; open: %v", whole, err)
					}
				}
			})
		}
	}
}

// TestRemainsOfEarly is the same for a segment that was sealed before it was full, and has lost its header.
func TestRemainsOfEarly(t *testing.T) {
	const file = "/s/00000000000000000000.seg"
	for _, layout := range []segment.Layout{segment.Columns, segment.Rows, segment.Packed} {
		for lost := range 2 { // frames
			d := sealedOnce(t, layout, 5)
			if lost > 0 {
				at := journal.FramesAt + 4*int64(journal.FrameSize+8*stampSchema.Width())
				overwrite(t, d, filepath.Join("/s", journalOf(t, d, 0)), at, make([]byte, 100))
				unlink(t, d, metafile.CursorFile)
			}
			overwrite(t, d, file, 0, make([]byte, segment.HeaderSize))
			s, err := OpenOn(d.FS(), "/s", OpenOptions{})
			if err == nil {
				if end := s.Cursors().Appended; end != 40 {
					t.Errorf("%v: the writer goes on at %d, and 40 records were acknowledged", layout, end)
				}
				_ = s.Close()
			}
			if (lost == 0) != (err == nil) || err != nil && !errors.Is(err, ErrCorrupt) {
				t.Errorf("%v, %d frames are gone: %v", layout, lost, err)
			}
		}
	}
}

// sealedOnce makes a stream of eight records in each of so many frames of its journal, and in a file.
func sealedOnce(t *testing.T, layout segment.Layout, frames int) *sim.Disk {
	d := sim.New()
	s := must[*Stream](t)(CreateOn(d.FS(), "/s", Options{Schema: stampSchema, Capacity: 64,
		Durability: Commit, Layout: layout}))
	for range frames {
		if _, _, err := s.Append(make([]byte, 8*stampSchema.Width())); err != nil {
			t.Fatal(err)
		}
	}
	if frames < 8 {
		if err := s.Seal(); err != nil {
			t.Fatal(err)
		}
	}
	settle(t, s)
	killed := d.Kill()
	_ = s.Close()
	b := must[[]byte](t)(streamdir.Read(killed.FS(), "/s/"+segment.Name(0), 1<<20))
	if h := must[segment.Header](t)(segment.DecodeHeader(b)); h.Layout() != layout || h.Count != uint64(8*frames) {
		t.Fatalf("a file of %d records, %v", h.Count, h.Layout())
	}
	return killed
}

func overwrite(t *testing.T, d *sim.Disk, path string, off int64, b []byte) {
	t.Helper()
	f := must[disk.File](t)(d.FS().OpenRW(path))
	defer f.Close()
	if _, err := f.WriteAt(b, off); err != nil {
		t.Fatal(err)
	}
}

func cutFile(t *testing.T, d *sim.Disk, path string, size int64) {
	t.Helper()
	b := must[[]byte](t)(streamdir.Read(d.FS(), path, 1<<20))
	replace(t, d, path, b[:size])
}

func lowerCapacity(t *testing.T, d *sim.Disk, n int) {
	t.Helper()
	path := "/s/" + metafile.StreamFile
	m := must[metafile.Stream](t)(metafile.DecodeStream(path, must[[]byte](t)(streamdir.Read(d.FS(), path, 1<<20))))
	m.Capacity = n
	replace(t, d, path, must[[]byte](t)(m.Encode()))
}

func replace(t *testing.T, d *sim.Disk, path string, b []byte) {
	t.Helper()
	if err := d.FS().Remove(path); err != nil {
		t.Fatal(err)
	}
	f, err := d.FS().Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt(b, 0); err != nil {
		t.Fatal(err)
	}
}
