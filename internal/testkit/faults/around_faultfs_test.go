//go:build faultfs && linux

package faults

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// What others may do to a stream's directory while its writer is at work. Each returns
// where the stream is then, and undoes what keeps an audit from reading it.
var around = map[string]func(t *testing.T, dir string, r *rand.Rand) (now string, undo func()){
	"renamed": func(t *testing.T, dir string, _ *rand.Rand) (string, func()) {
		check(t, os.Rename(dir, dir+".moved"))
		return dir + ".moved", func() {}
	},
	"replaced": func(t *testing.T, dir string, _ *rand.Rand) (string, func()) {
		check(t, os.Rename(dir, dir+".moved"))
		s, err := stream.Create(dir, stream.Options{Schema: Schema(), Capacity: 64})
		check(t, err)
		_, _, err = s.Append(Batch(0, 100))
		check(t, errors.Join(err, s.Close()))
		return dir + ".moved", func() {
			s, err := stream.Open(dir, stream.OpenOptions{})
			check(t, err)
			if end := s.Cursors().Appended; end != 100 {
				t.Errorf("the stream that took the path ends at %d", end)
			}
			check(t, s.Close())
		}
	},
	"hard links": func(t *testing.T, dir string, _ *rand.Rand) (string, func()) {
		to := dir + ".links"
		check(t, os.Mkdir(to, 0o750))
		eachFile(t, dir, func(path string) error { return os.Link(path, filepath.Join(to, filepath.Base(path))) })
		return dir, func() {}
	},
	"foreign owners": func(t *testing.T, dir string, r *rand.Rand) (string, func()) {
		eachFile(t, dir, func(path string) error { return os.Lchown(path, r.IntN(3), 65534) })
		return dir, func() {}
	},
	"unreadable": func(t *testing.T, dir string, r *rand.Rand) (string, func()) {
		eachFile(t, dir, func(path string) error { return os.Chmod(path, 0) })
		return dir, func() {}
	},
	"immutable": func(t *testing.T, dir string, r *rand.Rand) (string, func()) {
		segments, err := filepath.Glob(filepath.Join(dir, "*.seg"))
		check(t, err)
		for _, path := range segments {
			if err := setImmutable(path, true); !errors.Is(err, os.ErrNotExist) { // retention took it
				check(t, err)
			}
		}
		return dir, func() {
			for _, path := range segments {
				if err := setImmutable(path, false); !errors.Is(err, os.ErrNotExist) {
					check(t, err)
				}
			}
		}
	},
}

// eachFile calls f with the stream's files; one that is gone meanwhile was replaced.
func eachFile(t *testing.T, dir string, f func(path string) error) {
	t.Helper()
	for name := range load(t, dir) {
		if err := f(filepath.Join(dir, name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			t.Fatal(err)
		}
	}
}

const immutable = 0x10 // FS_IMMUTABLE_FL of linux/fs.h

// setImmutable sets or clears what chattr calls +i.
func setImmutable(path string, on bool) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	flags, err := unix.IoctlGetInt(int(f.Fd()), unix.FS_IOC_GETFLAGS)
	if err != nil {
		return err
	}
	flags &^= immutable
	if on {
		flags |= immutable
	}
	return unix.IoctlSetPointerInt(int(f.Fd()), unix.FS_IOC_SETFLAGS, flags)
}

// TestAround does to a stream's directory what administrators do, at a random instant of a
// writer that appends, seals and retains: it goes on where it was, or ends with an error,
// and all that it acknowledged is there.
func TestAround(t *testing.T) {
	needs(t, true)
	v := format(t, "ext4")
	for kind, do := range around {
		t.Run(kind, func(t *testing.T) {
			ended := 0
			for run := range sample(4, 30) {
				r := rand.New(rand.NewPCG(*seed, uint64(run)))
				mode := modes[run%len(modes)]
				dir := filepath.Join(v.dir, fmt.Sprintf("%c%d", kind[0], run), "s")
				s, err := stream.Create(dir, stream.Options{Schema: Schema(), Capacity: 64, Durability: mode})
				check(t, err)
				told, stop := &Told{Created: true}, make(chan struct{})
				writer := make(chan error, 1)
				go func() { writer <- writeUntil(s, told, stop) }()
				time.Sleep(time.Duration(r.IntN(8)) * time.Millisecond) // any instant will do
				now, undo := do(t, dir, r)
				time.Sleep(time.Duration(r.IntN(8)) * time.Millisecond)
				close(stop)
				if err := <-writer; err != nil {
					ended++
				}
				if err := s.Close(); err != nil && !errors.Is(err, stream.ErrPoisoned) {
					t.Errorf("%v: Close: %v", mode, err)
				}
				if s, err = stream.Open(now, stream.OpenOptions{}); err != nil {
					t.Fatalf("%v, run %d: open: %v\n%v%s", mode, run, err, told, listing(now))
				}
				check(t, s.Close())
				undo()
				if _, err := (audit{dir: now, mode: mode, told: told}).run(); err != nil {
					t.Fatalf("%v, run %d: %v\n%v%s", mode, run, err, told, listing(now))
				}
				check(t, os.RemoveAll(filepath.Dir(dir)))
			}
			t.Logf("%d writers, %d of which ended with an error", sample(4, 30), ended)
		})
	}
}

// writeUntil appends, seals and retains until stop is closed or an append fails.
func writeUntil(s *stream.Stream, told *Told, stop chan struct{}) error {
	for n := 1; ; n++ {
		select {
		case <-stop:
			return nil
		default:
		}
		size := 1 + n*7%90
		told.Tried = told.Acked + uint64(size)
		if _, _, err := s.AppendAt(stream.Seq(told.Acked), Batch(told.Acked, size)); err != nil {
			return err
		}
		told.Acked = told.Tried
		if n%40 == 0 && told.Acked > 1000 {
			told.Retained = told.Acked - 1000
			if _, err := s.Retain(retention.Policy{BeforeSeq: told.Retained}, false); err != nil &&
				errors.Is(err, stream.ErrPoisoned) {
				return err
			}
		}
	}
}
