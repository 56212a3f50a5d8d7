//go:build faultfs && linux

package faults

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// TestFullDisk fills a file system of 4 MiB but for a little, and one with few
// inodes, at each level: making a stream, rolls, seals and retention fail with
// ErrNoSpace at one place or another, nothing is lost, and the same stream goes
// on once there is room.
func TestFullDisk(t *testing.T) {
	needs(t, true)
	for _, mode := range modes {
		t.Run(mode.String(), func(t *testing.T) {
			var f fullDisk
			step := sample(28, 4) << 10
			for left := 0; left <= 256<<10; left += step {
				f.level(t, mode, "size=4m", func(dir string) (free func()) { return fillBytes(t, dir, left) })
			}
			for inodes := 0; inodes <= 24; inodes += sample(5, 1) {
				f.level(t, mode, "size=4m,nr_inodes=64",
					func(dir string) (free func()) { return fillInodes(t, dir, inodes) })
			}
			t.Logf("%d levels: %d failed in the making, %d in an append; %d of %d retentions on a full disk failed",
				f.levels, f.making, f.appending, f.retaining, f.retentions)
			if f.making == 0 || f.appending < f.levels/2 {
				t.Error("the test saw too little")
			}
		})
	}
}

type fullDisk struct {
	levels, making, appending, retaining, retentions int
}

// fillBytes writes a file that leaves so many bytes.
func fillBytes(t *testing.T, dir string, left int) (free func()) {
	t.Helper()
	var s unix.Statfs_t
	check(t, unix.Statfs(dir, &s))
	path := filepath.Join(dir, "filler")
	check(t, os.WriteFile(path, make([]byte, max(0, int(s.Bavail)*int(s.Bsize)-left)), 0o600))
	return func() { check(t, os.Remove(path)) }
}

// fillUp takes all blocks that can be had.
func fillUp(t *testing.T, dir string) (free func()) {
	t.Helper()
	path := filepath.Join(dir, "filler")
	f, err := os.Create(path)
	check(t, err)
	defer f.Close()
	for at, step := int64(0), int64(256<<20); step >= 4096; {
		if err := unix.Fallocate(int(f.Fd()), 0, at, step); err == nil {
			at += step
		} else if errors.Is(err, unix.ENOSPC) {
			step /= 2
		} else {
			t.Fatal(err)
		}
	}
	return func() { check(t, os.Remove(path)) }
}

// fillInodes makes empty files until so many more could be made.
func fillInodes(t *testing.T, dir string, left int) (free func()) {
	t.Helper()
	var s unix.Statfs_t
	check(t, unix.Statfs(dir, &s))
	n := max(1, int(s.Ffree)-left)
	for i := range n {
		check(t, os.WriteFile(filepath.Join(dir, fmt.Sprint("filler", i)), nil, 0o600))
	}
	return func() {
		for i := range n {
			check(t, os.Remove(filepath.Join(dir, fmt.Sprint("filler", i))))
		}
	}
}

// level runs a stream into a full disk and gives it room again.
func (f *fullDisk) level(t *testing.T, mode stream.Durability, options string,
	fillUp func(dir string) (free func())) {
	t.Helper()
	mount := tmpfs(t, options)
	defer func() { _ = unix.Unmount(mount, 0) }()
	dir := filepath.Join(mount, "s")
	free := fillUp(mount)
	f.levels++
	o := stream.Options{Schema: Schema(), Capacity: 64, Durability: mode}
	told := &Told{}
	s, err := stream.Create(dir, o)
	if err != nil {
		f.making++
		if !errors.Is(err, stream.ErrNoSpace) {
			t.Errorf("create: %v", err)
		}
		free()
		if s, err = stream.Create(dir, o); err != nil {
			t.Fatalf("create, with room again: %v", err)
		}
		free = func() {}
	}
	told.Created = true
	for err == nil && told.Acked < 64*40 {
		end := s.Cursors().Appended
		told.Tried = uint64(end) + 37
		if _, _, err = s.AppendAt(end, Batch(uint64(end), 37)); err == nil {
			told.Acked = uint64(end) + 37
		}
	}
	if err != nil {
		f.appending++
		f.whileFull(t, s, told, err)
		free()
		if _, _, err := s.AppendAt(stream.Seq(told.Acked), Batch(told.Acked, 37)); err != nil {
			t.Fatalf("append, with room again: %v", err)
		}
		told.Acked += 37
	}
	check(t, s.Close())
	if _, err := (audit{dir: dir, mode: mode, told: told}).run(); err != nil {
		t.Fatalf("%v, level %d: %v\n%v%s", mode, f.levels, err, told, listing(dir))
	}
}

// whileFull looks at a stream whose append failed: the error is the right one,
// all is there, and retention works or says that it can't.
func (f *fullDisk) whileFull(t *testing.T, s *stream.Stream, told *Told, err error) {
	t.Helper()
	if !errors.Is(err, stream.ErrNoSpace) || errors.Is(err, stream.ErrPoisoned) {
		t.Fatalf("append to a full disk: %v", err)
	}
	if got := s.Cursors().Appended; uint64(got) != told.Acked {
		t.Fatalf("after an append that failed the next number is %d, not %d", got, told.Acked)
	}
	n, err := s.Snapshot()
	check(t, err)
	if err := Read(n, false, nil); err != nil {
		t.Fatalf("on a full disk: %v", err)
	}
	check(t, n.Close())
	if told.Acked < 128 || f.levels%2 == 0 {
		return
	}
	f.retentions++
	told.Retained = told.Acked - 64
	if _, err := s.Retain(retention.Policy{BeforeSeq: told.Retained}, false); err != nil {
		f.retaining++
		if !errors.Is(err, stream.ErrNoSpace) {
			t.Fatalf("retention on a full disk: %v", err)
		}
	}
}

// TestFullDiskShared fills an XFS and a btrfs volume after a copy of the stream has taken to share its
// blocks, as cp makes them: each store into a journal needs new ones then. No append ends
// the process or the stream, and all go on with room.
func TestFullDiskShared(t *testing.T) {
	needs(t, true, "cp")
	for _, kind := range []string{"xfs", "btrfs"} {
		for _, mode := range modes {
			t.Run(kind+"/"+mode.String(), func(t *testing.T) { fullShared(t, kind, mode) })
		}
	}
}

func fullShared(t *testing.T, kind string, mode stream.Durability) {
	v := format(t, kind)
	dir := filepath.Join(v.dir, "s")
	s, err := stream.Create(dir, stream.Options{Schema: Schema(), Capacity: 4096, Durability: mode})
	check(t, err)
	told, refused := &Told{Created: true}, 0
	for round := range sample(2, 12) {
		for range 20 {
			appendMore(t, s, told, 37*(round+1))
		}
		shareFiles(t, dir, v.dir)
		free := fillUp(t, v.dir)
		for n := range 200 {
			if _, _, err := s.Append(Batch(told.Acked, 1+n)); err == nil {
				told.Acked += uint64(1 + n)
				told.Tried = told.Acked
			} else if refused++; !errors.Is(err, stream.ErrNoSpace) || errors.Is(err, stream.ErrPoisoned) {
				t.Fatalf("round %d: append to a full disk: %v", round, err)
			}
		}
		free()
		appendMore(t, s, told, 5)
	}
	if refused == 0 {
		t.Error("no append met a full disk")
	}
	check(t, s.Close())
	if _, err := (audit{dir: dir, mode: mode, told: told}).run(); err != nil {
		t.Fatalf("%v\n%v%s", err, told, listing(dir))
	}
}

// shareFiles copies what a writer of the stream in dir writes over to another directory of
// the volume, as a copy that shares its blocks.
func shareFiles(t *testing.T, dir, to string) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "journal.[0-3]"))
	check(t, err)
	args := append([]string{"--reflink=always", filepath.Join(dir, "cursors")}, paths...)
	if out, err := exec.Command("cp", append(args, to)...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// appendMore appends n records.
func appendMore(t *testing.T, s *stream.Stream, told *Told, n int) {
	t.Helper()
	if _, _, err := s.AppendAt(stream.Seq(told.Acked), Batch(told.Acked, n)); err != nil {
		t.Fatal(err)
	}
	told.Acked += uint64(n)
	told.Tried = told.Acked
}
