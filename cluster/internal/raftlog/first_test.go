package raftlog

import (
	"errors"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/internal/base/disk"
)

// A fullDisk refuses new files while full is true.
type fullDisk struct {
	disk.FS
	full bool
}

func (d *fullDisk) Create(path string) (disk.File, error) {
	if d.full {
		return nil, disk.ErrNoSpace
	}
	return d.FS.Create(path)
}

func TestEntryLargerThanFirstFileOnFullDisk(t *testing.T) {
	d, dir, o := &fullDisk{FS: disk.OS()}, t.TempDir(), Options{FileBytes: 4 * firstFileBytes, Ahead: true}
	l, err := Open(d, dir, o)
	if err != nil {
		t.Fatal(err)
	}
	if got := l.live[0].sectors * sectorSize; got != firstFileBytes {
		t.Errorf("the first file has %d bytes", got)
	}
	entries := []*pb.Entry{newEntry(1, 1, []byte("a")), newEntry(1, 2, make([]byte, 2*firstFileBytes))}
	d.full = true
	if err := l.Append(nil, entries, true); !errors.Is(err, disk.ErrNoSpace) || l.LastIndex() != 0 {
		t.Fatalf("on a full disk: %v, and the log ends at %d", err, l.LastIndex())
	}
	d.full = false
	if err := errors.Join(l.Append(nil, entries, true), l.Close()); err != nil {
		t.Fatal(err)
	}
	if l, err = Open(d, dir, o); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	got, err := l.Entries(1, 3, 4*firstFileBytes)
	if err != nil || len(got) != 2 || len(got[1].GetData()) != 2*firstFileBytes {
		t.Errorf("%d entries after a restart: %v", len(got), err)
	}
}
