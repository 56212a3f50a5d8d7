package evidencelog

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/sim"
)

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func newLog(fsys disk.FS, dir string) Log {
	check(fsys.Mkdir(dir))
	check(fsys.SyncDir("/"))
	check(makeFolder(fsys, dir))
	return Log{FS: fsys, Dir: dir, Generation: 1}
}

func (l Log) all() (payloads [][]byte, end int64, err error) {
	end, err = l.Scan(0, func(_ int64, payload []byte) error {
		payloads = append(payloads, payload)
		return nil
	})
	return payloads, end, err
}

// add does what a writer does: recover, then append.
func (l Log) add(payload []byte) error {
	end, err := l.Scan(0, nil)
	if err == nil {
		_, err = l.Recover(end)
	}
	if err == nil {
		end, err = l.Scan(end, nil)
	}
	if err != nil {
		return err
	}
	return l.Append(end, payload)
}

// payloads puts the end of the first file at a chosen distance before the end of the second frame.
func payloads(before int) [][]byte {
	return [][]byte{[]byte("first"), bytes.Repeat([]byte{7}, ChunkSize-5-2*(headerSize+trailerSize)+before),
		[]byte("third")}
}

var distances = []int{-30, -4, 0, 8, trailerSize, 700}

func TestCrashImagesKeepAPrefix(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for _, before := range distances {
		d, want, done := sim.New(), payloads(before), 0
		log := newLog(d.FS(), "/s")
		d.SetHook(func(op sim.Op) error {
			if op.Kind != sim.OpSync && op.Kind != sim.OpDataSync && op.Kind != sim.OpSyncDir {
				return nil
			}
			seen, _, _ := Log{d.Kill().FS(), "/s", 1}.all()
			image := Log{d.CutRandom(random, 0.5).FS(), "/s", 1}
			if got, _, err := image.all(); err != nil || len(got) < done {
				t.Fatalf("distance %d, %v: %d of %d frames, %v", before, op, len(got), done, err)
			}
			check(makeFolder(image.FS, "/s"))
			check(image.add([]byte("next")))
			got, _, err := image.all()
			n := len(got) - 1
			// A first frame is visible before its name is durable, but no signer returns it then.
			if err != nil || n < len(seen) && len(seen) > 1 || !slices.EqualFunc(got[:n], want[:n], bytes.Equal) {
				t.Fatalf("distance %d, %v: recovered %d frames of the %d that readers saw, %v", before, op, n, len(seen), err)
			}
			return nil
		})
		for _, payload := range want {
			check(log.add(payload))
			done++
		}
	}
}

func TestFailedAppendsAreRecovered(t *testing.T) {
	for n := 1; n <= 60; n++ { // more than an append has operations
		d := sim.New()
		log := newLog(d.FS(), "/s")
		check(log.add([]byte("first")))
		d.SetHook(sim.FailAt(d.Ops()+n, syscall.EIO))
		err := log.add([]byte("second"))
		d.SetHook(nil)
		check(log.add([]byte("third")))
		got, _, serr := Log{d.Cut(func(int) int { return 0 }).FS(), "/s", 1}.all()
		if serr != nil || string(got[len(got)-1]) != "third" || err == nil && len(got) != 3 {
			t.Fatalf("operation %d failed with %v: %q, %v", n, err, got, serr)
		}
	}
}

func TestCorruptionIsNotATornTail(t *testing.T) {
	log := newLog(sim.New().FS(), "/s")
	for _, payload := range []string{"first", "second", "last"} {
		check(log.add([]byte(payload)))
	}
	_, end, _ := log.all()
	content := must(log.Content(log.Files(end)[0]))
	for i := range content {
		content[i] ^= 0x10
		check(log.replace(0, content))
		got, _, err := log.all()
		if inLastTrailer := i >= len(content)-trailerSize; inLastTrailer {
			if completed := must(log.Recover(must(log.Scan(0, nil)))); !completed {
				t.Errorf("byte %d: the last frame was discarded", i)
			}
		} else if !errors.Is(err, disk.ErrCorrupt) {
			t.Errorf("byte %d: %q, %v", i, got, err)
		}
		content[i] ^= 0x10
	}
}

func TestMissingFile(t *testing.T) {
	log := newLog(sim.New().FS(), "/s")
	check(log.add([]byte("first")))
	check(log.add(make([]byte, 2*ChunkSize)))
	check(log.FS.Remove(log.Path(ChunkSize)))
	if _, _, err := log.all(); !errors.Is(err, disk.ErrCorrupt) {
		t.Errorf("got %v", err)
	}
}

func TestCopy(t *testing.T) {
	fsys := sim.New().FS()
	log, dest, other := newLog(fsys, "/s"), newLog(fsys, "/copy"), newLog(fsys, "/other")
	want := payloads(700)
	for i, payload := range want {
		check(log.add(payload))
		check(Copy(fsys, "/s", "/copy", uint64(i)))
		got, _, err := dest.all()
		if end, isCopy, _ := CopyEnd(fsys, "/copy"); err != nil || !slices.EqualFunc(got, want[:i+1], bytes.Equal) ||
			!isCopy || end != uint64(i) {
			t.Fatalf("copy %d: %d frames up to %d, %v", i, len(got), end, err)
		}
	}
	for _, payload := range [][]byte{[]byte("First"), want[1], want[2], want[2]} { // shorter, then different
		check(other.add(payload))
		if err := Copy(fsys, "/other", "/copy", 0); !errors.Is(err, ErrDiverged) {
			t.Errorf("another log over the copy: %v", err)
		}
	}
	check(dest.replace(0, []byte("rot")))
	check(Copy(fsys, "/s", "/copy", 2))
	if got, _, err := dest.all(); err != nil || !slices.EqualFunc(got, want, bytes.Equal) {
		t.Errorf("a corrupt copy was not replaced: %v", err)
	}
}
