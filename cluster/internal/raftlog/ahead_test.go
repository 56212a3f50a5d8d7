package raftlog

import (
	"path/filepath"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/internal/base/disk"
)

// A gate is a file system where files are made only when it is open.
type gate struct {
	disk.FS
	asked chan string
	open  chan struct{}
}

func (g gate) Create(path string) (disk.File, error) {
	g.asked <- filepath.Base(path)
	<-g.open
	return g.FS.Create(path)
}

// A burstFS records the most that one sync had to write.
type burstFS struct {
	disk.FS
	most *int
}

func (b burstFS) Create(path string) (disk.File, error) {
	f, err := b.FS.Create(path)
	return &burstFile{File: f, most: b.most}, err
}

type burstFile struct {
	disk.File
	most  *int
	dirty int
}

func (f *burstFile) WriteAt(p []byte, off int64) (int, error) {
	f.dirty += len(p)
	*f.most = max(*f.most, f.dirty)
	return f.File.WriteAt(p, off)
}

func (f *burstFile) DataSync() error {
	f.dirty = 0
	return f.File.DataSync()
}

// TestNewFileIsSyncedInSteps: the logs on a disk never wait behind a whole file of zeros.
func TestNewFileIsSyncedInSteps(t *testing.T) {
	const size, limit = 9 << 20, 4 << 20
	most, dir := 0, t.TempDir()
	l, err := Open(burstFS{FS: disk.OS(), most: &most}, dir, Options{FileBytes: size})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if most == 0 || most > limit {
		t.Errorf("%d bytes were written without a sync, want at most %d", most, limit)
	}
	if got, err := l.live[0].Size(); got != size || err != nil {
		t.Errorf("the file has %d bytes, want %d: %v", got, size, err)
	}
}

// TestAhead: the next file is made while entries go into the current one.
func TestAhead(t *testing.T) {
	g := gate{FS: disk.OS(), asked: make(chan string, 100), open: make(chan struct{}, 100)}
	g.open <- struct{}{} // the first file
	dir, o := t.TempDir(), Options{FileBytes: 64 * sectorSize, Ahead: true}
	l, err := Open(g, dir, o)
	if err != nil {
		t.Fatal(err)
	}
	<-g.asked
	index := uint64(0)
	add := func() {
		t.Helper()
		index++
		if err := l.Append(nil, []*pb.Entry{newEntry(1, index, make([]byte, 100))}, true); err != nil {
			t.Fatal(err)
		}
	}
	for l.room() > l.fileSectors()/2 {
		add()
	}
	if name := <-g.asked; name != Name(1)+disk.TempSuffix {
		t.Errorf("%s is made", name)
	}
	for l.room() > 8 { // nobody waits for it
		add()
	}
	for range cap(g.open) {
		g.open <- struct{}{}
	}
	for len(l.live) < 4 {
		add()
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if l, err = Open(disk.OS(), dir, o); err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if l.LastIndex() != index {
		t.Errorf("the log ends at %d of %d", l.LastIndex(), index)
	}
}

// TestAheadIsKept: a file that was made, and isn't needed as another one has become free, is taken later: it is
// not made again.
func TestAheadIsKept(t *testing.T) {
	g := gate{FS: disk.OS(), asked: make(chan string, 100), open: make(chan struct{}, 100)}
	for range cap(g.open) {
		g.open <- struct{}{}
	}
	l, err := Open(g, t.TempDir(), Options{FileBytes: 64 * sectorSize, Ahead: true})
	if err != nil {
		t.Fatal(err)
	}
	index := uint64(0)
	add := func() {
		t.Helper()
		index++
		if err := l.Append(nil, []*pb.Entry{newEntry(1, index, make([]byte, 100))}, true); err != nil {
			t.Fatal(err)
		}
	}
	for number := l.live[0].number; number < 4; number++ {
		for l.live[len(l.live)-1].number == number {
			add()
		}
		for l.room() > l.fileSectors()/4 {
			add()
		}
		if number == 1 { // the first file is free, and the log goes on there
			if err := l.Cut(index - 1); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	close(g.asked)
	made := map[string]bool{}
	for name := range g.asked {
		if made[name] {
			t.Errorf("%s is made twice", name)
		}
		made[name] = true
	}
}
