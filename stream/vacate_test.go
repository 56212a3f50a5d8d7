//go:build unix

package stream

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
)

func TestOccupiedNamesAreQuarantined(t *testing.T) {
	for kind, create := range map[string]func(path string) error{
		"fifo":      func(path string) error { return syscall.Mkfifo(path, 0o600) },
		"directory": func(path string) error { return os.MkdirAll(filepath.Join(path, "child"), 0o700) },
		"link":      func(path string) error { return os.Symlink("nowhere", path) },
		"file":      func(path string) error { return os.WriteFile(path, []byte("notes"), 0o600) },
	} {
		t.Run(kind, func(t *testing.T) {
			dir := t.TempDir()
			s := must[*Stream](t)(Create(dir, Options{Schema: stampSchema, Capacity: 64}))
			defer func() { _ = s.Close() }()
			c := must[*Consumer](t)(OpenConsumer(dir, "c"))
			succeed(t, c.Commit(0))
			names := []string{segment.Name(0), journal.Name(journal.Ring - 1)}
			if kind != "file" {
				names = append(names, names[0]+".tmp", names[1]+".tmp", "drops.json", "drops.json.tmp",
					"stream.json.tmp", metafile.ProducersFile+".tmp", "consumers/c.json.tmp", metafile.CursorFile)
			}
			planted := map[string]os.FileInfo{}
			for _, name := range names {
				path := filepath.Join(dir, name)
				succeed(t, os.RemoveAll(path))
				succeed(t, create(path))
				planted[filepath.Base(name)] = must[os.FileInfo](t)(os.Lstat(path))
			}
			_, _, err := s.AppendOnce(ProducerID{1}, 1, stamped(0, 4))
			succeed(t, err)
			succeed(t, s.Seal())
			put(t, s, 3)
			succeed(t, errorOf(s.Retain(retention.Policy{BeforeSeq: 4}, false)))
			succeed(t, c.Commit(4))
			succeed(t, s.createJournal(journal.Ring-1, nil))
			succeed(t, s.Close())
			s = must[*Stream](t)(Open(dir, OpenOptions{}))
			if next := s.Report().NextSeq; next != 7 {
				t.Errorf("next sequence number %d, want 7", next)
			}
			for name, want := range planted {
				if got, err := os.Lstat(filepath.Join(dir, metafile.Quarantine, name)); err != nil || !os.SameFile(got, want) {
					t.Errorf("%s is not in quarantine: %v", name, err)
				}
			}
		})
	}
}

func TestForeignJournalIsQuarantined(t *testing.T) {
	other := sealedAndActive(t, t.TempDir(), segment.Columns)
	succeed(t, other.Close())
	foreign := must[[]byte](t)(os.ReadFile(filepath.Join(other.dir, journal.Name(0))))
	dir, name := t.TempDir(), journal.Name(1)
	succeed(t, must[*Stream](t)(Create(dir, Options{Schema: stampSchema, Capacity: 2048})).Close())
	succeed(t, os.WriteFile(filepath.Join(dir, name), foreign, 0o600))

	s := must[*Stream](t)(Open(dir, OpenOptions{}))
	put(t, s, 2048, 1)
	succeed(t, s.Close())
	got, err := os.ReadFile(filepath.Join(dir, metafile.Quarantine, name))
	if err != nil || !bytes.Equal(got, foreign) || !slices.Equal(s.Report().SetAside, []string{name}) {
		t.Errorf("quarantine has %d of %d bytes, %v; reported %v", len(got), len(foreign), err, s.Report().SetAside)
	}
}
