package verify_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/volumetest"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// TestLinks: where a file was moved elsewhere, and a link left in its place, a repair brings
// back what it leads to: no record and no setting is lost. A link that leads to nothing of
// the stream is set aside.
func TestLinks(t *testing.T) {
	k := kind{durability: stream.Commit, layout: segment.Columns, records: 75, closed: true, retained: 8}
	// Timing decides which journal has the last records, so every file is tried in a copy of one stream.
	original := k.makeIn(t.TempDir())
	must(stream.Alter(original, stream.Change{Retention: &retention.Policy{KeepRecords: 1000}}, stream.OpenOptions{}))
	rows, first, next := readAll(t, original)
	r := must(stream.OpenReader(original))
	info := r.Info()
	check(r.Close())
	for _, name := range names(original) {
		dir := filepath.Join(t.TempDir(), "s")
		copyDir(dir, original)
		path, moved := filepath.Join(dir, name), filepath.Join(t.TempDir(), "moved")
		check(os.Rename(path, moved))
		volumetest.Symlink(t, moved, path)
		volumetest.Symlink(t, "/dev/null", filepath.Join(dir, segment.Name(4000)))
		if report(t, dir).OK {
			t.Errorf("%s: a link is no problem", name)
		}
		rep, err := verify.Repair(context.Background(), dir, apply)
		if err != nil || !rep.After.OK {
			t.Fatalf("%s: repair: %v\n%+v", name, err, rep)
		}
		got, gotFirst, gotNext := readAll(t, dir)
		if string(got) != string(rows) || gotFirst != first || gotNext != next {
			t.Errorf("%s: records [%d, %d) are [%d, %d) after %v", name, first, next, gotFirst, gotNext, rep.Actions)
		}
		r = must(stream.OpenReader(dir))
		now := r.Info()
		check(r.Close())
		if now.Retention != info.Retention || now.CreatedAt != info.CreatedAt {
			t.Errorf("%s: the settings are %+v, were %+v", name, now, info)
		}
		if e := must(os.Lstat(moved)); !e.Mode().IsRegular() {
			t.Errorf("%s: what the link led to is gone", name)
		}
	}
}
