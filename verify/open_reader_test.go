package verify_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

func TestOpenReaderSeesARepair(t *testing.T) {
	if disk.KeepsOpenFiles(disk.OS()) {
		t.Skip("a mapped file cannot be replaced here")
	}
	dir, _ := retained.make(t)
	backup := filepath.Join(t.TempDir(), "backup")
	copyDir(backup, dir)
	reader := must(stream.OpenReader(dir))
	defer func() { check(reader.Close()) }()
	get := func() ([]byte, error) {
		snap := must(reader.Snapshot())
		defer func() { check(snap.Close()) }()
		return snap.Get(nil, 16)
	}
	want := must(get())
	page := must(os.Stat(filepath.Join(dir, "cursors")))

	file := must(os.OpenFile(filepath.Join(dir, seg16), os.O_WRONLY, 0))
	must(file.WriteAt(make([]byte, must(file.Stat()).Size()-64), 64))
	check(file.Close())
	must(verify.Repair(t.Context(), dir, verify.RepairOptions{Apply: true, From: backup}))
	if got, err := get(); err != nil || !bytes.Equal(got, want) {
		t.Errorf("after the repair the reader gets %x, %v; want %x", got, err, want)
	}
	if !os.SameFile(page, must(os.Stat(filepath.Join(dir, "cursors")))) {
		t.Error("the cursors page was replaced, so the next writer takes the stream for a copy")
	}
}

// readOnlyCursors is a directory whose cursors page belongs to another user.
type readOnlyCursors struct{ disk.FS }

func (f readOnlyCursors) OpenRW(path string) (disk.File, error) {
	if filepath.Base(path) == "cursors" {
		return nil, os.ErrPermission
	}
	return f.FS.OpenRW(path)
}

func TestRepairWarnsIfItCannotTellReaders(t *testing.T) {
	dir, _ := retained.make(t)
	check(os.Truncate(filepath.Join(dir, seg16), 64))
	r := must(verify.RepairOn(t.Context(), readOnlyCursors{disk.OS()}, dir, verify.RepairOptions{Apply: true}))
	if !r.After.OK || !strings.Contains(r.Warning, "restart them") {
		t.Errorf("the repair leaves %v, with the warning %q", r.After.Problems, r.Warning)
	}
}
