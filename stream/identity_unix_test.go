//go:build unix

package stream

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/retention"
)

// contents reads all files of a directory.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := make(map[string]string)
	for _, e := range must[[]os.DirEntry](t)(os.ReadDir(dir)) {
		if e.Type().IsRegular() {
			files[e.Name()] = string(must[[]byte](t)(os.ReadFile(filepath.Join(dir, e.Name()))))
		}
	}
	return files
}

// TestDirectoryMoves: a writer goes on with the directory that it locked when that is
// renamed and another stream takes its path, and leaves the other one alone.
func TestDirectoryMoves(t *testing.T) {
	for _, mode := range modes {
		for _, relative := range []bool{false, true} {
			root := t.TempDir()
			dir, moved := filepath.Join(root, "s"), filepath.Join(root, "moved")
			if relative {
				t.Chdir(root)
				dir = "s"
			}
			s := must[*Stream](t)(Create(dir, Options{Schema: stampSchema, Capacity: 4, Durability: mode}))
			put(t, s, 4, 4, 2)
			if err := os.Rename(filepath.Join(root, "s"), moved); err != nil {
				t.Fatal(err)
			}
			other := must[*Stream](t)(Create(filepath.Join(root, "s"), Options{Schema: stampSchema,
				Capacity: 4, Durability: mode}))
			put(t, other, 4, 4, 4, 4, 1)
			if err := other.Close(); err != nil {
				t.Fatal(err)
			}
			before := contents(t, filepath.Join(root, "s"))
			if relative {
				t.Chdir(t.TempDir())
			}
			put(t, s, 4, 4, 8, 3)
			if err := s.Seal(); err != nil {
				t.Fatal(err)
			}
			if got := must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 8},
				false)); len(got) != 2 {
				t.Fatalf("%v: retention dropped %v", mode, got)
			}
			put(t, s, 1)
			holds(t, s, 30, "renamed")
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			after := contents(t, filepath.Join(root, "s"))
			for name := range after {
				if after[name] != before[name] {
					t.Errorf("%v: %s of the other stream was changed", mode, name)
				}
			}
			if len(after) != len(before) {
				t.Errorf("%v: the other stream has %d files, had %d", mode, len(after), len(before))
			}
			s = must[*Stream](t)(Open(moved, OpenOptions{}))
			if !s.Report().Clean {
				t.Errorf("%v: %+v", mode, s.Report())
			}
			holds(t, s, 30, "opened where it is now")
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestDirectoryIsDeleted: nothing is acknowledged into files that are gone.
func TestDirectoryIsDeleted(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	s := must[*Stream](t)(Create(dir, Options{Schema: stampSchema, Capacity: 100}))
	put(t, s, 3)
	// A journal may be made meanwhile.
	poll.Until(t, "the directory to be empty", func() bool { return os.RemoveAll(dir) == nil })
	if _, _, err := s.Append(stamped(3, 1)); err == nil {
		t.Error("an append into deleted files is acknowledged")
	}
	if err := s.Close(); !errors.Is(err, ErrPoisoned) {
		t.Errorf("Close: %v, want ErrPoisoned", err)
	}
}

// TestHardLinkedCopy: a copy by hard links is a stream of its own, and neither changes the
// other. One that was made while the writer went on may mix two states, as the journals that
// were ready then are still written: it is refused, and harms nobody.
func TestHardLinkedCopy(t *testing.T) {
	for _, mode := range modes {
		for _, live := range []bool{false, true} {
			root := t.TempDir()
			dir, linked := filepath.Join(root, "s"), filepath.Join(root, "copy")
			s := must[*Stream](t)(Create(dir, Options{Schema: stampSchema, Capacity: 4, Durability: mode}))
			put(t, s, 4, 4, 3)
			settle(t, s)
			if !live {
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
			}
			if err := os.Mkdir(linked, 0o750); err != nil {
				t.Fatal(err)
			}
			for _, e := range must[[]os.DirEntry](t)(os.ReadDir(dir)) {
				err := os.Link(filepath.Join(dir, e.Name()), filepath.Join(linked, e.Name()))
				if err != nil && !(live && errors.Is(err, fs.ErrNotExist)) { // as a new journal's first name
					t.Fatal(err)
				}
			}
			if !live {
				s = must[*Stream](t)(Open(dir, OpenOptions{}))
			}
			next := Seq(11)
			for range 10 { // all journals are used again
				put(t, s, 4)
				next += 4
			}
			settle(t, s)
			c, err := Open(linked, OpenOptions{})
			if live && errors.Is(err, ErrCorrupt) {
				holds(t, s, next, "the stream whose copy is refused")
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			end := c.Cursors().Appended
			if end < 11 || end > next || !live && end != 11 {
				t.Fatalf("%v, live %v: the copy ends at %d, the stream at %d", mode, live, end, next)
			}
			holds(t, c, end, "the copy")
			put(t, c, 4, 4, 4, 4, 4, 1)
			put(t, s, 4, 4, 4, 1)
			holds(t, c, end+21, "the copy, written")
			for _, x := range []*Stream{c, s} {
				if err := x.Close(); err != nil {
					t.Fatal(err)
				}
			}
			s = must[*Stream](t)(Open(dir, OpenOptions{}))
			holds(t, s, next+13, "the stream, opened again")
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestLinkFlips: a writer that was opened through a link goes on with the directory that the link
// led to, and leaves alone the one that it leads to then.
func TestLinkFlips(t *testing.T) {
	root := t.TempDir()
	a, b, link := filepath.Join(root, "a"), filepath.Join(root, "b"), filepath.Join(root, "link")
	for _, dir := range []string{a, b} {
		s := must[*Stream](t)(Create(dir, Options{Schema: stampSchema, Capacity: 4}))
		put(t, s, 3)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(a, link); err != nil {
		t.Fatal(err)
	}
	s := must[*Stream](t)(Open(link, OpenOptions{}))
	before := contents(t, b)
	if err := errors.Join(os.Remove(link), os.Symlink(b, link)); err != nil {
		t.Fatal(err)
	}
	put(t, s, 4, 4, 2)
	if err := errors.Join(s.Seal(), s.Close()); err != nil {
		t.Fatal(err)
	}
	if after := contents(t, b); !maps.Equal(after, before) {
		t.Error("the other stream was changed")
	}
	s = must[*Stream](t)(Open(a, OpenOptions{}))
	holds(t, s, 13, "behind the first link")
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestPutBack: a reader hears that an older copy of the directory has taken its place and
// that numbers were given again, also where the copy's files got the numbers of the removed
// ones, and where the copy is one by hard links.
func TestPutBack(t *testing.T) {
	copyAll := func(to, from string) error { return os.CopyFS(to, os.DirFS(from)) }
	for _, mode := range modes {
		for kind, save := range map[string]func(to, from string) error{"copied": copyAll, "linked": linkAll} {
			root := t.TempDir()
			dir, kept := filepath.Join(root, "s"), filepath.Join(root, "kept")
			s := must[*Stream](t)(Create(dir, Options{Schema: stampSchema, Capacity: 4, Durability: mode}))
			put(t, s, 4, 6)
			if err := errors.Join(s.Close(), save(kept, dir)); err != nil {
				t.Fatal(err)
			}
			s = must[*Stream](t)(Open(dir, OpenOptions{}))
			put(t, s, 5)
			n := must[*Snapshot](t)(s.Snapshot())
			at, below := n.Position(15), n.Position(10)
			page := filepath.Join(dir, metafile.CursorFile)
			was := disk.Origin(disk.OS(), page)
			if err := errors.Join(n.Close(), s.Close()); err != nil {
				t.Fatal(err)
			}
			putBack := func() error {
				if kind == "linked" {
					return errors.Join(os.RemoveAll(dir), os.Rename(kept, dir))
				}
				return errors.Join(os.RemoveAll(dir), copyAll(dir, kept))
			}
			// Files that were made within a tick of the clock are taken for the same.
			poll.Until(t, "the page to be another file", func() bool {
				return putBack() == nil && disk.Origin(disk.OS(), page) != was || kind == "linked"
			})
			s = must[*Stream](t)(Open(dir, OpenOptions{}))
			put(t, s, 7)
			if from, rewound := resumes(t, s.Resume, at); from != 10 || rewound == nil {
				t.Errorf("%v, %s: a reader at 15 goes on at %d with %v", mode, kind, from, rewound)
			}
			at.Session = 0 // the lineage alone must show it
			if from, rewound := resumes(t, s.Resume, at); from != 10 || rewound == nil {
				t.Errorf("%v, %s: a reader without a session continues at %d with %v", mode, kind, from, rewound)
			}
			if from, rewound := resumes(t, s.Resume, below); from != 10 || rewound != nil {
				t.Errorf("%v, %s: a reader at 10 goes on at %d with %v", mode, kind, from, rewound)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// linkAll makes a copy of a directory by hard links.
func linkAll(to, from string) error {
	entries, err := os.ReadDir(from)
	errs := []error{err, os.Mkdir(to, 0o750)}
	for _, e := range entries {
		errs = append(errs, os.Link(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())))
	}
	return errors.Join(errs...)
}
