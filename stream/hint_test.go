package stream

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
)

// TestOpenWithoutCursorsPage: the cursors page is a hint to other processes: one that
// can't be read or made keeps no stream from being written.
func TestOpenWithoutCursorsPage(t *testing.T) {
	for _, mode := range modes {
		d := sim.New()
		s := must[*Stream](t)(createOn(d.FS(), "/s", Options{Schema: stampSchema,
			Capacity: 4, Durability: mode}))
		put(t, s, 4, 3)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		failed := 0
		d.SetHook(func(op sim.Op) error {
			if (op.Kind == sim.OpCreate || op.Kind == sim.OpOpen || op.Kind == sim.OpOpenRW) &&
				filepath.Base(op.Path) == metafile.CursorFile {
				failed++
				return syscall.EIO
			}
			return nil
		})
		s = must[*Stream](t)(openOn(d.FS(), "/s", OpenOptions{}))
		put(t, s, 4, 4, 1)
		if err := s.Sync(); err != nil {
			t.Fatal(err)
		}
		holds(t, s, 16, "without a page")
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		d.SetHook(nil)
		s = must[*Stream](t)(openOn(d.FS(), "/s", OpenOptions{}))
		holds(t, s, 16, "with one again")
		if err := s.Close(); err != nil || failed == 0 {
			t.Fatalf("%v; %d operations failed", err, failed)
		}
	}
}

// TestOpenWithFileThatStays: a file that retention took and that can't be unlinked keeps
// no stream from being opened, and goes when it can be.
func TestOpenWithFileThatStays(t *testing.T) {
	d := sim.New()
	s := must[*Stream](t)(createOn(d.FS(), "/s", Options{Schema: stampSchema, Capacity: 4}))
	put(t, s, 4, 4, 1)
	settle(t, s)
	immutable := func(op sim.Op) error {
		if op.Kind == sim.OpRemove && strings.HasSuffix(op.Path, ".seg") {
			return syscall.EPERM
		}
		return nil
	}
	d.SetHook(immutable)
	if _, err := s.Retain(retention.Policy{BeforeSeq: 8}, false); err == nil {
		t.Fatal("Retain doesn't say that files stay")
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		s = must[*Stream](t)(openOn(d.FS(), "/s", OpenOptions{}))
		if st := must[Stats](t)(s.Stats()); st.FirstSeq != 8 || st.NextSeq != 9 {
			t.Fatalf("opened it has [%d, %d), want [8, 9)", st.FirstSeq, st.NextSeq)
		}
		put(t, s, 0)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	d.SetHook(nil)
	s = must[*Stream](t)(openOn(d.FS(), "/s", OpenOptions{}))
	if got := len(s.Report().Unlinked); got != 2 {
		t.Errorf("%d files were unlinked when they could be, want 2", got)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestCursorsPageDamaged: whatever becomes of the cursors page, its writer goes on, and so do
// readers: those that are there already, and new ones.
func TestCursorsPageDamaged(t *testing.T) {
	overwrite := func(content byte) func(path string) error {
		return func(path string) error {
			f, err := os.OpenFile(path, os.O_WRONLY, 0)
			if err != nil {
				return err
			}
			_, err = f.Write(bytes.Repeat([]byte{content}, metafile.CursorSize))
			return errors.Join(err, f.Close())
		}
	}
	replace := func(by func(path string) error) func(path string) error {
		return func(path string) error { return errors.Join(os.Remove(path), by(path)) }
	}
	for name, damage := range map[string]func(path string) error{
		"zeros":     overwrite(0),
		"garbage":   overwrite(0xa5),
		"removed":   os.Remove,
		"directory": replace(func(path string) error { return os.Mkdir(path, 0o750) }),
		"short":     replace(func(path string) error { return os.WriteFile(path, []byte("OXLC"), 0o640) }),
		"foreign": replace(func(path string) error {
			page := make([]byte, metafile.CursorSize)
			metafile.Cursors{Generation: 1 << 60, ID: [16]byte{9}, Durable: 1 << 60}.Put(page)
			return os.WriteFile(path, page, 0o640)
		}),
	} {
		for _, mode := range modes {
			t.Run(name+"/"+mode.String(), func(t *testing.T) {
				dir, s := onDisk(t, mode, 4, 4, 4, 3)
				r := must[*Reader](t)(OpenReader(dir))
				defer r.Close()
				must[*Snapshot](t)(r.Snapshot()).Close()
				if err := damage(filepath.Join(dir, metafile.CursorFile)); err != nil {
					t.Skip(err) // a file in use, on Windows
				}
				end := Seq(11)
				for range 3 {
					put(t, s, 3, 6)
					end += 9
					if err := s.Sync(); err != nil {
						t.Fatal(err)
					}
					holds(t, s, end, "with the page damaged")
					late := must[*Reader](t)(OpenReader(dir))
					for who, r := range map[string]*Reader{"a reader": r, "a new reader": late} {
						n := must[*Snapshot](t)(r.Snapshot())
						if err := checkSnapshot(n); err != nil || n.End() != end {
							t.Errorf("%s sees records up to %d, %v; want %d", who, n.End(), err, end)
						}
						n.Close()
					}
					late.Close()
				}
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				s = must[*Stream](t)(Open(dir, OpenOptions{}))
				holds(t, s, end, "opened again")
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
			})
		}
	}
}
