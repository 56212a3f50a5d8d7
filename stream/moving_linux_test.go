//go:build !race

// The race detector's own stores, in place of atomic ones, can't be guarded.

package stream

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// A movingFS is the host's file system as one that copies blocks on write: while it is full,
// nothing can be written over what files have.
type movingFS struct {
	disk.FS
	full atomic.Bool

	mu   sync.Mutex
	maps map[*movingMap]bool // writable ones
}

func newMovingFS() *movingFS { return &movingFS{FS: disk.OS(), maps: make(map[*movingMap]bool)} }

// fill fills the disk, or frees room. Pages that can't be written fault, as they do on a
// full disk.
func (f *movingFS) fill(t *testing.T, full bool) {
	t.Helper()
	f.full.Store(full)
	prot := unix.PROT_READ | unix.PROT_WRITE
	if full {
		prot = unix.PROT_READ
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for m := range f.maps {
		if err := unix.Mprotect(m.Bytes(), prot); err != nil {
			t.Fatal(err)
		}
	}
}

func (f *movingFS) OpenRW(path string) (disk.File, error) {
	file, err := f.FS.OpenRW(path)
	if err != nil {
		return nil, err
	}
	return &movingFile{file, f}, nil
}

func (f *movingFS) Create(path string) (disk.File, error) {
	if f.full.Load() {
		return nil, disk.Classify(&os.PathError{Op: "create", Path: path, Err: syscall.ENOSPC})
	}
	file, err := f.FS.Create(path)
	if err != nil {
		return nil, err
	}
	return &movingFile{file, f}, nil
}

type movingFile struct {
	disk.File
	fs *movingFS
}

func (f *movingFile) InPlace() bool { return false }

func (f *movingFile) WriteAt(p []byte, off int64) (int, error) {
	if f.fs.full.Load() {
		return 0, disk.Classify(&os.PathError{Op: "write", Path: "file", Err: syscall.ENOSPC})
	}
	return f.File.WriteAt(p, off)
}

func (f *movingFile) Map(n int, writable bool) (disk.Mapping, error) {
	m, err := f.File.Map(n, writable)
	if err != nil || !writable {
		return m, err
	}
	w := &movingMap{m, f.fs}
	f.fs.mu.Lock()
	f.fs.maps[w] = true
	f.fs.mu.Unlock()
	return w, nil
}

type movingMap struct {
	disk.Mapping
	fs *movingFS
}

func (m *movingMap) Unmap() error {
	m.fs.mu.Lock()
	delete(m.fs.maps, m)
	m.fs.mu.Unlock()
	return m.Mapping.Unmap()
}

// TestFullDiskMoving: where what is written over needs room, a full disk is ErrNoSpace in
// every mode for every kind of batch, and the stream goes on when there is room.
func TestFullDiskMoving(t *testing.T) {
	sch := small(t)
	for _, mode := range modes {
		t.Run(mode.String(), func(t *testing.T) {
			d, dir := newMovingFS(), filepath.Join(t.TempDir(), "s")
			s := must[*Stream](t)(CreateOn(d, dir, Options{Schema: sch, Capacity: 200, Durability: mode}))
			number, want := uint64(0), 0
			appendAll := func(refused bool) {
				t.Helper()
				for _, n := range []int{1, 30, 250} { // within a segment, and over its end
					for _, numbered := range []bool{false, true} {
						o := AppendOptions{}
						if numbered {
							o.Producer, o.Number = ProducerID{1}, number+1
						}
						first, _, err := s.AppendWith(recs(sch, want, n), o)
						if refused {
							if !errors.Is(err, ErrNoSpace) || errors.Is(err, ErrPoisoned) {
								t.Fatalf("%d records, numbered %v, on a full disk: %v", n, numbered, err)
							}
							continue
						}
						if err != nil || int(first) != want {
							t.Fatalf("%d records, numbered %v: at %d, %v; want %d", n, numbered, first, err, want)
						}
						if want += n; numbered {
							number++
						}
					}
				}
			}
			for range 4 {
				appendAll(false)
				settle(t, s)
				d.fill(t, true)
				appendAll(true)
				if at := s.Cursors(); int(at.Appended) != want || int(at.Published) != want {
					t.Fatalf("on a full disk the stream is at %+v, want %d", at, want)
				}
				d.fill(t, false)
			}
			appendAll(false)
			page := must[[]byte](t)(os.ReadFile(filepath.Join(dir, metafile.CursorFile)))
			if got := metafile.Published(page); got != uint64(want) {
				t.Errorf("other processes see %d records published, want %d", got, want)
			}
			d.fill(t, true)
			if err := s.Close(); err != nil && !errors.Is(err, ErrNoSpace) {
				t.Fatalf("Close on a full disk: %v", err)
			}
			d.fill(t, false)
			s = must[*Stream](t)(OpenOn(d, dir, OpenOptions{}))
			defer s.Close()
			snap := must[*Snapshot](t)(s.Snapshot())
			defer snap.Close()
			if got := len(all(t, snap)) / sch.Width(); got != want {
				t.Errorf("%d records are there, want %d", got, want)
			}
		})
	}
}
