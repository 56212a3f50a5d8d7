package memo

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"example.com/ledger/internal/base/disk"
)

// offered returns all strings of a name, in the order in which Find offers them.
func offered(u *Use, name Name) (all []string) {
	u.Find(name, func(value []byte) bool {
		all = append(all, string(value))
		return false
	})
	return all
}

func newUse(t *testing.T, dir string) *Use {
	u := &Use{Memo: new(Memo)}
	u.Memo.UseDirectory(dir)
	return From(With(t.Context(), u))
}

func TestMemoryForgetsWhatWasUsedLeastRecently(t *testing.T) {
	u, large := newUse(t, ""), make([]byte, memoryBytesMax/4)
	has := func(n byte) bool { return u.Find(Name{Key: Key{n}}, func([]byte) bool { return true }) }
	for n := range byte(4) {
		has(0)
		u.Save(Name{Key: Key{n}}, 1, large)
	}
	for n, isKept := range []bool{true, false, true, true} {
		if got := has(byte(n)); got != isKept {
			t.Errorf("key %d is kept: %v", n, got)
		}
	}
}

func TestEveryCutOrChangedFileIsIgnored(t *testing.T) {
	dir := t.TempDir()
	newUse(t, dir).Save(Name{Key: Key{1}}, 7, []byte("some marks"))
	whole, err := os.ReadFile(filepath.Join(dir, Key{1}.fileName()))
	if got := offered(newUse(t, dir), Name{Key: Key{1}}); err != nil || !slices.Equal(got, []string{"some marks"}) {
		t.Fatalf("got %q, %v", got, err)
	}
	ignores := func(key Key, content []byte) {
		t.Helper()
		err := os.WriteFile(filepath.Join(dir, key.fileName()), content, 0o600)
		if err != nil || offered(newUse(t, dir), Name{Key: key}) != nil {
			t.Errorf("%x is loaded, %v", content, err)
		}
	}
	ignores(Key{2}, whole)
	for at := range whole {
		changed := slices.Clone(whole)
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
		d.save(entry{name: Name{Key: Key{n}}, value: []byte{n}})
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

func TestPrivateStringsAreStoredOnlyInTheirStream(t *testing.T) {
	dir, name := t.TempDir(), Name{Key: Key{1}, Home: t.TempDir(), IsPrivate: true}
	writer := newUse(t, dir)
	for progress, value := range []string{"oldest", "older", "newest"} {
		writer.Save(name, uint64(progress), []byte(value))
		if err := writer.Store(name.Home); err != nil {
			t.Fatal(err)
		}
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) > 0 {
		t.Errorf("the user's directory has %v, %v", files, err)
	}
	if got := offered(newUse(t, dir), name); !slices.Equal(got, []string{"newest", "older"}) {
		t.Errorf("a reader finds %q", got)
	}
	if err := Erase(disk.OS(), name.Home); err != nil || offered(newUse(t, dir), name) != nil {
		t.Errorf("Erase has left a string: %v", err)
	}
}

func TestUpkeepRemovesWhatNoQueryWants(t *testing.T) {
	home := t.TempDir()
	for n := range byte(2) {
		u := newUse(t, "")
		u.Save(Name{Key: Key{1 + n}, Home: home}, 5, []byte{n})
		if err := u.Store(home); err != nil {
			t.Fatal(err)
		}
		if err := u.Complete(home, 5+uint64(n)); err != nil {
			t.Fatal(err)
		}
	}
	if got := newUse(t, "").Unwanted(home); !slices.Equal(got, []string{Key{2}.fileName()}) || Progress(home) != 6 {
		t.Errorf("the folder has %v, and the progress %d", got, Progress(home))
	}
}
