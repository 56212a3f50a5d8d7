package memo

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func TestMemoryForgetsWhatWasUsedLeastRecently(t *testing.T) {
	var m Memo
	large := make([]byte, memoryBytesMax/4)
	for n := range byte(4) {
		m.Load(Key{0})
		m.Save(Key{n}, large)
	}
	for n, isKept := range []bool{true, false, true, true} {
		if got := m.Load(Key{byte(n)}) != nil; got != isKept {
			t.Errorf("key %d is kept: %v", n, got)
		}
	}
}

func TestEveryCutOrChangedFileIsIgnored(t *testing.T) {
	d, value := directory{filepath.Join(t.TempDir(), "marks"), directoryBytesMax}, []byte("some marks")
	d.save(Key{1}, value)
	whole, err := os.ReadFile(d.fileOf(Key{1}))
	if got := d.load(Key{1}); err != nil || !bytes.Equal(got, value) {
		t.Fatalf("got %q, %v", got, err)
	}
	ignores := func(key Key, content []byte) {
		t.Helper()
		if err := os.WriteFile(d.fileOf(key), content, 0o600); err != nil || d.load(key) != nil {
			t.Errorf("%x is loaded, %v", content, err)
		}
	}
	ignores(Key{2}, whole)
	for at := range whole {
		changed := bytes.Clone(whole)
		changed[at]++
		ignores(Key{1}, whole[:at])
		ignores(Key{1}, changed)
	}
}

func TestDirectoryIsPrivateAndBounded(t *testing.T) {
	d := directory{t.TempDir(), 3 * (fileBytes + 100)}
	if err := os.Chmod(d.path, 0o755); err != nil {
		t.Fatal(err)
	}
	for n := range byte(9) {
		d.save(Key{n}, []byte{n})
	}
	entries, err := os.ReadDir(d.path)
	if err != nil || len(entries) != 3 {
		t.Fatalf("%d files, %v", len(entries), err)
	}
	for _, path := range []string{d.path, filepath.Join(d.path, entries[0].Name())} {
		if info, err := os.Stat(path); err != nil || (runtime.GOOS != "windows" && info.Mode()&0o077 != 0) {
			t.Errorf("%s: %v, %v", path, info, err)
		}
	}
}
