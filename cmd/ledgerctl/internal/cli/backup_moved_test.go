package cli

import (
	"os"
	"runtime"
	"testing"
)

// One adoption lasts, although the first writers of the moved streams come after it.
func TestAdoptionAfterAMoveLasts(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("a copy may have the origin of its source")
	}
	w := newWorkspace(t)
	w.run("create old/s --field sym:u16 --capacity 8")
	w.run("create old/set --field sym:u16 --capacity 8 --partitions 2 --key sym")
	write := func(dir string) {
		w.feed("append "+dir+"/s --learn sym", "1Z,A")
		w.feed("append "+dir+"/set --learn sym", "1Z,A", "1Z,B", "1Z,C")
	}
	write("old")
	w.run("backup old backup")
	w.check(os.CopyFS("data", os.DirFS("old")))
	w.check(os.CopyFS("drill", os.DirFS("old")))
	w.run("backup data backup --adopt")
	w.run("backup data backup")
	w.exits(1, "belongs to another directory", "backup old backup")
	write("drill")
	w.exits(1, "belongs to another directory", "backup drill backup")
	for range 2 {
		write("data")
		w.run("backup data backup")
	}
	if own, copied := w.run("dump data/s"), w.run("dump backup/s"); own != copied {
		t.Errorf("the backup has %q, and the stream %q", copied, own)
	}
}
