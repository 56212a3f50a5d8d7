package stream

import (
	"bytes"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/catalogue"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A windowsRig is a writer and a reader on a simulated disk that cannot remove or replace open files.
type windowsRig struct {
	t    *testing.T
	fsys disk.FS
	s    *Stream
	r    *Reader
}

// onWindows runs a test with a fake clock, so that no timer opens a file at a random moment.
func onWindows(t *testing.T, capacity int, test func(*testing.T, *windowsRig)) {
	synctest.Test(t, func(t *testing.T) {
		w := &windowsRig{t: t, fsys: sim.New().WindowsFS()}
		w.s = must[*Stream](t)(createOn(w.fsys, "/s", Options{Schema: stampSchema, Capacity: capacity}))
		defer func() { _ = w.s.Close() }() // a test that has failed may have closed it
		synctest.Wait()
		w.r = must[*Reader](t)(openReaderOn(w.fsys, "/s"))
		defer w.r.Close()
		test(t, w)
	})
}

// put appends records one by one, and waits for the background work.
func (w *windowsRig) put(n int) {
	for range n {
		put(w.t, w.s, 1)
	}
	w.s.awaitIdle()
	synctest.Wait()
}

// read wants the reader to see exactly the records [first, end).
func (w *windowsRig) read(first, end int) {
	w.t.Helper()
	snap := must[*Snapshot](w.t)(w.r.Snapshot())
	defer snap.Close()
	own := must[*Snapshot](w.t)(w.s.Snapshot())
	defer own.Close()
	if snap.First() != Seq(first) || snap.End() != Seq(end) {
		w.t.Fatalf("the reader sees [%d, %d), want [%d, %d)", snap.First(), snap.End(), first, end)
	}
	if !bytes.Equal(all(w.t, snap), all(w.t, own)) {
		w.t.Fatal("the reader and the writer see different records")
	}
}

func (w *windowsRig) wantFile(name string, want bool) {
	w.t.Helper()
	if _, err := w.fsys.Stat(filepath.Join("/s", name)); (err == nil) != want {
		w.t.Fatalf("%s should exist: %t; error: %v", name, want, err)
	}
}

func (w *windowsRig) reopen(meanwhile func()) {
	noError(w.t, w.s.Close())
	meanwhile()
	w.s = must[*Stream](w.t)(openOn(w.fsys, "/s", OpenOptions{}))
	synctest.Wait()
}

func TestWindowsIdleReaderAllowsAlter(t *testing.T) {
	field := schema.NewField{Field: schema.Field{Name: "added", Kind: schema.U64}}
	for _, change := range []Change{{Capacity: new(16)}, {Schema: &schema.Change{Add: []schema.NewField{field}}}} {
		onWindows(t, 8, func(t *testing.T, w *windowsRig) {
			w.put(2)
			w.read(0, 2)
			w.put(2)
			w.read(0, 4)
			must[Info](t)(w.s.Alter(change))
			w.put(50)
			w.read(0, 54)
		})
	}
}

func TestWindowsIdleReaderAllowsNewCursors(t *testing.T) {
	onWindows(t, 8, func(t *testing.T, w *windowsRig) {
		w.put(2)
		w.read(0, 2)
		w.reopen(func() {
			f := must[disk.File](t)(w.fsys.OpenRW(filepath.Join("/s", metafile.CursorFile)))
			must[int](t)(f.WriteAt([]byte{0}, metafile.CursorSize))
			noError(t, f.Close())
		})
		w.put(2)
		w.read(0, 4)
	})
}

func TestWindowsRetentionBesideReader(t *testing.T) {
	for name, later := range map[string]func(*windowsRig){
		"by the timer": func(*windowsRig) { time.Sleep(2 * retainInterval) },
		"by Close":     func(w *windowsRig) { noError(w.t, w.s.Close()) },
	} {
		t.Run(name, func(t *testing.T) {
			onWindows(t, 4, func(t *testing.T, w *windowsRig) {
				w.put(13)
				snap := must[*Snapshot](t)(w.r.Snapshot())
				for _, err := range snap.Range(0, 4) { // the segment is mapped within the loop
					noError(t, err)
					must[[]retention.Dropped](t)(w.s.Retain(retention.Policy{BeforeSeq: 8}, false))
					time.Sleep(2 * retainInterval)
					synctest.Wait()
					w.wantFile(segment.Name(0), true)
					w.wantFile(segment.Name(4), false)
				}
				noError(t, snap.Close())
				w.read(8, 13)
				later(w)
				w.wantFile(segment.Name(0), false)
			})
		})
	}
}

func TestWindowsCompactionBesideReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fsys, rng := sim.New().WindowsFS(), rand.New(rand.NewPCG(1, 2))
		k := &keyedRig{t: t, live: map[uint64]update{}}
		k.s = must[*Stream](t)(createOn(fsys, keyedDir, keyedOptions(t)))
		defer k.s.Close()
		synctest.Wait()
		r := must[*Reader](t)(openReaderOn(fsys, keyedDir))
		defer r.Close()
		for range 3 {
			k.churn(rng, 40)
			synctest.Wait()
			k.verify(r.Snapshot())
			k.compact()
		}
		k.verify(r.Snapshot())
		k.s.awaitIdle()
		if left := must[*dirState](t)(scanDir(fsys, keyedDir, false, openFiles{})).obsolete; len(left) > 0 {
			t.Errorf("%v stay", left)
		}
	})
}

func TestWindowsReplacesSegmentThatWasRead(t *testing.T) {
	onWindows(t, 4, func(t *testing.T, w *windowsRig) {
		w.put(5)
		snap := must[*Snapshot](t)(w.s.Snapshot())
		all(t, snap)
		noError(t, snap.Close())
		content := must[[]byte](t)(streamdir.Read(w.fsys, filepath.Join("/s", segment.Name(0)), 1<<20))
		noError(t, disk.Make(w.fsys, "/s/healed.tmp", true, disk.Content(content)))
		noError(t, (&Replica{w.s}).ReplaceFile("/s/healed.tmp"))
		w.read(0, 5)
	})
}

func TestWindowsCatalogueBesideReader(t *testing.T) {
	const n = catalogue.GroupMax + 2
	group := filepath.Join(catalogue.Folder, catalogue.GroupName(0))
	onWindows(t, 1, func(t *testing.T, w *windowsRig) {
		w.put(n)
		idle := must[*Reader](t)(openReaderOn(w.fsys, "/s"))
		defer idle.Close()
		snap := must[*Snapshot](t)(idle.Snapshot())
		defer snap.Close()
		for p, err := range snap.Parts(0, 1) {
			noError(t, err)
			if _, _, ok := p.Bounds(0); !ok || !p.file.Listed() {
				t.Fatal("the reader has not used the catalogue")
			}
		}
		reading := must[disk.File](t)(w.fsys.Open(filepath.Join("/s", group)))
		must[[]retention.Dropped](t)(w.s.Retain(retention.Policy{BeforeSeq: n - 1}, false))
		w.put(1)
		w.wantFile(group, true)
		w.read(n-1, n+1)
		w.reopen(func() { noError(t, reading.Close()) })
		w.wantFile(group, false)
	})
}
