package cli

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
)

func (w workspace) settings(dir string) metafile.Stream {
	w.Helper()
	m, err := metafile.DecodeStream(dir, w.read(dir+"/stream.json"))
	w.check(err)
	return m
}

func (w workspace) wantVersion(dir string, want int) {
	w.Helper()
	if got := w.settings(dir).Version; got != want {
		w.Errorf("%s has version %d, want %d", dir, got, want)
	}
}

func TestFormatVersionNeverDecreases(t *testing.T) {
	longtest.Slow(t)
	w := newWorkspace(t)
	w.run("create s --field sym:u16 --capacity 1024")
	w.run("backup s early")
	w.run("alter s --layout rows")
	w.wantVersion("s", 1)
	w.setTier("s")
	w.run("tier set s --off")
	w.wantVersion("s", 3)
	w.run("alter s --journals 6")
	w.run("alter s --journals 4")
	w.wantVersion("s", 3)
	w.write("s/stream.json", bytes.Replace(w.read("s/stream.json"), []byte("created_at"), []byte("created_on"), 1))
	w.run("repair s --apply --from early")
	w.wantVersion("s", 3)
	w.run("alter s --layout packed")
	w.feed(byAppend, slices.Repeat([]string{"1Z,A"}, 1024)...)
	w.run("alter s --layout columns")
	w.wantVersion("s", 4)
	w.run("verify s")
	w.run("backup s copy")
	w.wantVersion("copy", 4)

	w.write("s/stream.json", w.read("early/stream.json")) // version 1, with a packed segment
	w.run("alter s --keep-all")
	w.wantVersion("s", 4)
	w.check(os.Remove("s/stream.json"))
	w.run("repair s --apply --from early")
	w.wantVersion("s", 4)
}

func TestCopiesKeepRetentionWithTier(t *testing.T) {
	w := newWorkspace(t)
	w.run("create s --field sym:u16 --capacity 1 --keep-records 100")
	w.run("backup s early")
	w.setTier("s")
	w.feed(byAppend, "1Z,A", "2Z,B")
	w.run("tier upload s")
	w.run("backup s copy")
	w.run("migrate s migrated --capacity 2")
	w.run("migrate s spread --partitions 2 --key sym")
	for _, dir := range []string{"copy", "migrated", "spread/001"} {
		if m := w.settings(dir); len(m.Tier) == 0 || m.Retention.KeepRecords != 100 {
			t.Errorf("%s: tier %s, retention %v", dir, m.Tier, m.Retention)
		}
	}
	w.check(os.Remove("s/stream.json"))
	w.run("repair s --apply --from early")
	if m := w.settings("s"); !m.Retention.IsZero() {
		t.Errorf("retention %v was restored without the tier", m.Retention)
	}
}
