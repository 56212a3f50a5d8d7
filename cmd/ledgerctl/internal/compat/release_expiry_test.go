//go:build compat && unix

package compat

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// The release shares a bucket in which an expiry was taken back. Its own expiries delete nothing of what is back, and
// what was erased does not return after it has written a manifest.
func TestReleaseSharesABucketAfterAnExpiryIsTakenBack(t *testing.T) {
	since(t, "4aa0460")
	old := newProgram(t, *oldPath)
	p := old
	p.path = *newPath
	check(t, os.Mkdir(filepath.Join(p.dir, "bucket"), 0o700))
	p.run("create s --capacity 1 --field qty:u32")
	rows := "ts,qty\n1980-01-01,1000\n"
	for range 40 { // enough for a part
		rows += "2020-01-01,1\n"
	}
	p.pipe(rows, "append s", 0)
	p.run("tier set s file://$PWD/bucket --keep-days 7")
	p.run("tier upload s")
	p.run("retain s --keep-records 1 --yes")
	p.run("tier expire s --keep-days 15000 --yes")
	p.run("tier expire s --yes")
	old.pipe("ts,qty\n2020-01-02,1\n", "append s", 0)
	old.run("tier upload s")
	p.run("tier set s file://$PWD/bucket --keep-days 36500")

	past := time.Now().Add(-48 * time.Hour)
	for _, path := range p.glob("bucket/*/*/*") {
		check(t, os.Chtimes(path, past, past))
	}
	old.run("tier expire s --yes")
	for _, reader := range []program{old, p} {
		reader.run("tier verify s --deep")
		reader.expect("query s --select sum(qty)", "sum(qty)\n41\n")
	}
}
