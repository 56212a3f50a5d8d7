package streamdir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/volumetest"
)

// TestOwns: the names of docs/spec/format.md are a stream's, finished or not, and no others.
func TestOwns(t *testing.T) {
	for _, name := range []string{"stream.json", "drops.json", "cursors", "reserve", "journal.0", "journal.3",
		"00000000000000000000.seg", "00000000000000065536.seg", "dictionary.json", "imports.json"} {
		if !Owns(name) || OwnsTemp(name) {
			t.Errorf("%s is not a finished file of a stream", name)
		}
		if !Owns(name+".tmp") || !OwnsTemp(name+".tmp") {
			t.Errorf("%s.tmp is not an unfinished file of a stream", name)
		}
	}
	for _, name := range []string{"", ".tmp", "journal.16", "journal", "0.seg", "notes.json",
		"stream.json.tmp.tmp",
		"quarantine", "consumers", "LOCK", "00000000000000000000.seg.repair"} {
		if Owns(name) {
			t.Errorf("%s counts as a stream's", name)
		}
	}
}

// TestReadLimits: a file above the limit is damage that names the file, and no byte of
// it is read; one at the limit is read.
func TestReadLimits(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	if err := os.WriteFile(path, []byte("12345"), 0o640); err != nil {
		t.Fatal(err)
	}
	if b, err := Read(disk.OS(), path, 5); err != nil || string(b) != "12345" {
		t.Errorf("at the limit: %q, %v", b, err)
	}
	_, err := Read(disk.OS(), path, 4)
	if e, ok := errors.AsType[*disk.CorruptError](err); !ok || e.Path != path {
		t.Errorf("above the limit: %v, want a CorruptError of %s", err, path)
	}
	if m, err := Map(disk.OS(), path, 5); err != nil || string(m.Bytes()) != "12345" || m.Unmap() != nil {
		t.Errorf("mapped at the limit: %v, %v", m, err)
	}
	if _, err := Map(disk.OS(), path, 4); !errors.Is(err, disk.ErrCorrupt) {
		t.Errorf("mapped above the limit: %v, want %v", err, disk.ErrCorrupt)
	}
	if err := os.WriteFile(path+"0", nil, 0o640); err != nil {
		t.Fatal(err)
	}
	if m, err := Map(disk.OS(), path+"0", 4); m != nil || err != nil {
		t.Errorf("mapped an empty file: %v, %v", m, err)
	}
	for n, want := range map[int64]string{3: "123", 9: "12345"} {
		if b, size, err := ReadHead(disk.OS(), path, n); err != nil || string(b) != want || size != 5 {
			t.Errorf("the first %d bytes: %q of %d, %v", n, b, size, err)
		}
	}
}

// TestSetAside: nothing in quarantine is replaced, and nothing leaves the stream
// through a link of that name.
func TestSetAside(t *testing.T) {
	dir := t.TempDir()
	put := func(name, content string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o640); err != nil {
			t.Fatal(err)
		}
	}
	for i, want := range []string{"cursors", "cursors.1", "cursors.2"} {
		put("cursors", want)
		if got, err := SetAside(disk.OS(), dir, "cursors"); err != nil || got != want {
			t.Errorf("file %d is set aside as %q, %v, want %s", i, got, err, want)
		}
	}
	for _, name := range []string{"cursors", "cursors.1", "cursors.2"} {
		if b, err := os.ReadFile(filepath.Join(dir, metafile.Quarantine, name)); err != nil ||
			string(b) != name {
			t.Errorf("%s in quarantine is %q, %v", name, b, err)
		}
	}
	outside := t.TempDir()
	if err := os.RemoveAll(filepath.Join(dir, metafile.Quarantine)); err != nil {
		t.Fatal(err)
	}
	volumetest.Symlink(t, outside, filepath.Join(dir, metafile.Quarantine))
	put("cursors", "stays")
	if to, err := SetAside(disk.OS(), dir, "cursors"); err == nil {
		t.Errorf("set aside as %s through a link", to)
	}
	if left, err := os.ReadDir(outside); err != nil || len(left) > 0 {
		t.Errorf("outside the stream: %v, %v", left, err)
	}
}
