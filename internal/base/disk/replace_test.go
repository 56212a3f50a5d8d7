package disk_test

import (
	"errors"
	"io/fs"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/sim"
)

// content reads all of /f, and fails the test if it can't.
func content(t *testing.T, fsys disk.FS) string {
	t.Helper()
	f, err := fsys.Open("/f")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	n, err := f.Size()
	if err != nil {
		t.Fatal(err)
	}
	b := make([]byte, n)
	if _, err := f.ReadAt(b, 0); err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// withOld is a disk on which /f holds "old" for certain.
func withOld(t *testing.T) *sim.Disk {
	t.Helper()
	d := sim.NewSectors(2)
	if err := disk.Replace(d.FS(), "/f", disk.Content([]byte("old"))); err != nil {
		t.Fatal(err)
	}
	return d
}

// TestReplaceCut: a power cut at any operation of Replace leaves the old file or
// the new one, complete; after it, the new one.
func TestReplaceCut(t *testing.T) {
	for n := 1; ; n++ {
		d := withOld(t)
		at, images := d.Ops()+n, 0
		d.SetHook(func(op sim.Op) error {
			if op.N == at {
				return sim.ErrCrashed
			}
			return nil
		})
		err := disk.Replace(d.FS(), "/f", disk.Content([]byte("new one")))
		done := err == nil
		for img := range d.AllCuts() {
			images++
			if got := content(t, img.FS()); got != "new one" && (done || got != "old") {
				t.Fatalf("cut at operation %d: %q", n, got)
			}
		}
		if images == 0 {
			t.Fatal("no image")
		}
		if done {
			if n < 7 {
				t.Errorf("done in %d operations", n)
			}
			return
		}
	}
}

// TestReplaceFails: an operation that fails leaves the old file and no other, but
// for the directory's sync, when the new file is in place: a SyncDirError.
func TestReplaceFails(t *testing.T) {
	boom := errors.New("boom")
	for n := 1; ; n++ {
		d := withOld(t)
		at := d.Ops() + n
		var failed sim.Kind
		d.SetHook(func(op sim.Op) error {
			if op.N != at {
				return nil
			}
			failed = op.Kind
			return boom
		})
		err := disk.Replace(d.FS(), "/f", disk.Content([]byte("new one")))
		d.SetHook(nil)
		want := "old"
		_, final := errors.AsType[*disk.SyncDirError](err)
		switch {
		case err == nil:
			if n < 6 {
				t.Errorf("done in %d operations", n)
			}
			return
		case failed == sim.OpSyncDir:
			want = "new one"
			if !errors.Is(err, boom) || !final {
				t.Errorf("%v: %v, want a SyncDirError", failed, err)
			}
		case final || !errors.Is(err, boom):
			t.Errorf("%v: %v, want its own error", failed, err)
		}
		if got := content(t, d.FS()); got != want {
			t.Errorf("after a failed %v: %q", failed, got)
		}
		if _, err := d.FS().Stat("/f.tmp"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("after a failed %v there is a temporary file: %v", failed, err)
		}
	}
}

func TestMake(t *testing.T) {
	d := withOld(t)
	for _, sync := range []bool{false, true} {
		for want, fill := range map[string]func(disk.File) error{"": disk.Content(nil),
			"abc": disk.Content([]byte("abc")), "\x00\x00": disk.Zeros(2)} {
			syncs := 0
			d.SetHook(func(op sim.Op) error {
				if op.Kind == sim.OpSync {
					syncs++
				}
				return nil
			})
			if err := disk.Make(d.FS(), "/f", sync, fill); err != nil {
				t.Fatal(err)
			}
			d.SetHook(nil)
			if got := content(t, d.FS()); got != want || (syncs == 1) != sync {
				t.Errorf("%q for %q, %d syncs", got, want, syncs)
			}
		}
	}
}
