package stream

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/segment"
)

// Promises that a fault could break in silence: each test here fails with its fault
// planted (internal/testkit/mutants).

// TestSyncEvery: with SyncEvery records get on disk without anybody asking for it.
func TestSyncEvery(t *testing.T) {
	for _, mode := range []Durability{Sealed, Os} {
		s := must[*Stream](t)(CreateOn(sim.New().FS(), "/s", Options{Schema: stampSchema,
			Durability: mode, SyncEvery: time.Millisecond}))
		put(t, s, 3)
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		if err := s.WaitDurable(ctx, 3); err != nil {
			t.Fatalf("%v: %v", mode, err)
		}
		cancel()
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestWaitDurableIsHonest: a wait whose context ends before the records are on disk
// returns the context's error, and not nil.
func TestWaitDurableIsHonest(t *testing.T) {
	d, s := onSim(t, Commit, 100)
	_, tokens := slowSyncs(d)
	if _, _, err := s.AppendAsync(stamped(0, 1)); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var err error
	waited := started(func() { err = s.WaitDurable(ctx, 1) })
	poll.Until(t, "WaitDurable to wait", func() bool { return s.waiting() > 0 })
	cancel()
	await(t, waited, "WaitDurable to see the end of its context")
	if !errors.Is(err, context.Canceled) {
		t.Errorf("WaitDurable: %v, and nothing was synced", err)
	}
	close(tokens)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestSealIsDurable: what a Seal returned for survives a power loss at once, however slow
// the disk is.
func TestSealIsDurable(t *testing.T) { synctest.Test(t, sealIsDurable) }

func sealIsDurable(t *testing.T) {
	for _, mode := range []Durability{Commit, Sealed} {
		d, s := onSim(t, mode, 100)
		put(t, s, 7)
		gate := make(chan struct{})
		time.AfterFunc(20*time.Millisecond, func() { close(gate) }) // a wrong Seal returns before
		d.SetHook(func(op sim.Op) error {
			if op.Kind == sim.OpSyncDir || op.Kind == sim.OpSync {
				<-gate
			}
			return nil
		})
		if err := s.Seal(); err != nil {
			t.Fatal(err)
		}
		cut := d.Cut(func(int) int { return 0 })
		if _, err := cut.FS().Stat(filepath.Join("/s", segment.Name(0))); err != nil {
			t.Errorf("%v: Seal returned, and after a power loss: %v", mode, err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestSealWaitsForSync: a Commit stream's segment gets no file, which readers believe,
// before its records are on disk in the journal.
func TestSealWaitsForSync(t *testing.T) { synctest.Test(t, sealWaitsForSync) }

func sealWaitsForSync(t *testing.T) {
	d, s := onSim(t, Commit, 4)
	gate, named := make(chan struct{}), make(chan struct{})
	var synced atomic.Bool
	d.SetHook(func(op sim.Op) error {
		switch {
		case op.Kind == sim.OpDataSync:
			select { // a wrong sealer comes first
			case <-gate:
			case <-named:
			}
			synced.Store(true)
		case op.Kind == sim.OpRename && filepath.Base(op.To) == segment.Name(0):
			if !synced.Load() {
				t.Error("a segment was named before its records were synced")
			}
			close(named)
		}
		return nil
	})
	time.AfterFunc(50*time.Millisecond, func() { close(gate) })
	if _, _, err := s.AppendAsync(stamped(0, 4)); err != nil {
		t.Fatal(err)
	}
	if err := s.WaitDurable(context.Background(), 4); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestRecoverySyncsFirst: recovery writes what it replayed again and syncs it, before it
// changes anything else: the system may have thought that a failed sync's pages are clean.
func TestRecoverySyncsFirst(t *testing.T) {
	t.Run("in place", func(t *testing.T) { recoverySyncsFirst(t, false) })
	t.Run("rebuilt", func(t *testing.T) { recoverySyncsFirst(t, true) })
}

func recoverySyncsFirst(t *testing.T, rebuilt bool) {
	for _, mode := range modes {
		d, s := onSim(t, mode, 100)
		put(t, s, 3, 2)
		died := d.Kill()
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if rebuilt { // a torn header rules out recovery in place
			rewriteFile(t, died, journal.Name(0), func(b []byte) []byte {
				b[journal.HeaderCopy] ^= 1
				return b
			})
		}
		var written, synced bool
		var mu sync.Mutex // the journals are rewritten concurrently
		died.SetHook(func(op sim.Op) error {
			mu.Lock()
			defer mu.Unlock()
			name := filepath.Base(op.Path)
			switch {
			case op.Kind == sim.OpWrite && name == journal.Name(0) && !written:
				written = true
			case op.Kind == sim.OpDataSync && name == journal.Name(0):
				synced = synced || written
			case op.Kind == sim.OpRemove && strings.HasSuffix(name, ".tmp"):
				// a journal that was being made when the process died: nothing is in it
			case op.Kind == sim.OpDataSync: // of the other journals, at the same time
			case !synced && op.Kind.Changes() &&
				(strings.HasPrefix(name, "journal.") || strings.Contains(name, ".seg")):
				t.Errorf("%v: %v comes before the replayed journal is on disk", mode, op)
				synced = true // said once
			}
			return nil
		})
		s = must[*Stream](t)(OpenOn(died.FS(), "/s", OpenOptions{}))
		died.SetHook(nil)
		mu.Lock() // the journal maker may still be in the hook
		wasWritten, wasSynced := written, synced
		mu.Unlock()
		if moved := s.live[0].j.N != 0; moved != rebuilt || !wasSynced {
			t.Errorf("%v: moved to another journal: %v, want %v; synced: %v", mode, moved, rebuilt, wasSynced)
		}
		if !wasWritten || s.Cursors().Durable != 5 {
			t.Errorf("%v: rewritten: %v, durable below %d", mode, wasWritten, s.Cursors().Durable)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// halveHeader takes one copy of a journal's header, as a power cut may do while it is written: it
// isn't gone on in that journal.
func halveHeader(t testing.TB, fsys disk.FS, path string) {
	t.Helper()
	f := must[disk.File](t)(fsys.OpenRW(path))
	if _, err := f.WriteAt(make([]byte, journal.HeaderSize), journal.HeaderCopy); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestSupersededGoesFirst: the header of a journal is gone from the disk before that of the one
// that supersedes it is touched: alone it would count again.
func TestSupersededGoesFirst(t *testing.T) {
	for _, mode := range modes {
		d, s := onSim(t, mode, 100)
		put(t, s, 3, 2)
		died := d.Kill()
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		halveHeader(t, died.FS(), "/s/"+journal.Name(0))
		zeroed := func(op sim.Op, n int) bool {
			return op.Kind == sim.OpWrite && filepath.Base(op.Path) == journal.Name(n) && op.Len == journal.FramesAt
		}
		var again *sim.Disk // the process dies again when the old journal is to be zeroed
		died.SetHook(func(op sim.Op) error {
			if zeroed(op, 0) && again == nil {
				again = died.Kill()
			}
			return nil
		})
		s = must[*Stream](t)(OpenOn(died.FS(), "/s", OpenOptions{}))
		newer := s.live[0].j.N
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		var old atomic.Bool // the hook runs in several goroutines
		again.SetHook(func(op sim.Op) error {
			old.CompareAndSwap(false, zeroed(op, 0))
			if zeroed(op, newer) {
				t.Errorf("%v: %s is zeroed, and %s is not on disk", mode, journal.Name(newer), journal.Name(0))
			}
			if old.Load() && op.Kind == sim.OpDataSync && filepath.Base(op.Path) == journal.Name(0) {
				return syscall.EIO
			}
			return nil
		})
		if _, err := OpenOn(again.FS(), "/s", OpenOptions{}); !errors.Is(err, syscall.EIO) || newer == 0 {
			t.Errorf("%v: Open = %v, want the failed sync of the old one; the newer is %d", mode, err, newer)
		}
	}
}

// TestAlterSyncsFirst: a stream gets a stronger durability when its sealed files are on
// disk, and not before.
func TestAlterSyncsFirst(t *testing.T) {
	d, s := onSim(t, Os, 4)
	put(t, s, 4, 4, 1) // the last one is in a journal, so that the next open has nothing to recover
	settle(t, s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	synced := map[string]bool{}
	d.SetHook(func(op sim.Op) error {
		if op.Kind == sim.OpSync {
			synced[filepath.Base(op.Path)] = true
		}
		if op.Kind == sim.OpRename && filepath.Base(op.To) == metafile.StreamFile &&
			(!synced[segment.Name(0)] || !synced[segment.Name(4)]) {
			t.Errorf("stream.json says commit, and synced are only %v", synced)
		}
		return nil
	})
	commit := Commit
	if _, err := AlterOn(d.FS(), "/s", Change{Durability: &commit}, OpenOptions{}); err != nil {
		t.Fatal(err)
	}
}

// A rottingFS changes a byte of each segment that is written.
type rottingFS struct{ disk.FS }

func (r rottingFS) Create(path string) (disk.File, error) {
	f, err := r.FS.Create(path)
	if err == nil && strings.Contains(filepath.Base(path), ".seg") {
		f = rottingFile{f}
	}
	return f, err
}

type rottingFile struct{ disk.File }

func (r rottingFile) WriteAt(p []byte, off int64) (int, error) {
	if off == 0 {
		p = append([]byte(nil), p...)
		p[segment.HeaderSize] ^= 1 // in the first column
	}
	return r.File.WriteAt(p, off)
}

// TestBackupReadsBack: a copy that isn't what was written is an error now, and not when it
// is needed.
func TestBackupReadsBack(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	s := must[*Stream](t)(Create(dir, Options{Schema: stampSchema, Capacity: 4}))
	defer s.Close()
	put(t, s, 6)
	copied := filepath.Join(t.TempDir(), "copy")
	if _, err := BackupOn(context.Background(), rottingFS{disk.OS()}, dir, copied,
		BackupOptions{}); !errors.Is(err, ErrCorrupt) {
		t.Errorf("a backup to a disk that changes bytes: %v, want ErrCorrupt", err)
	}
}

// TestBackupAgain: a second run brings what is new and replaces segments that have the
// same name and other records; all else it keeps. The copy has the stream's records.
func TestBackupAgain(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	s := must[*Stream](t)(Create(dir, Options{Schema: stampSchema, Capacity: 4}))
	defer s.Close()
	put(t, s, 4, 4, 2)
	settle(t, s)
	copied := filepath.Join(t.TempDir(), "copy")
	must[BackupReport](t)(Backup(context.Background(), dir, copied))
	info := s.Info()
	var w segment.Writer
	other := stamped(4, 4)
	other[8] ^= 1 // its first time
	image, _, err := w.Encode(segment.Meta{ID: info.ID, Capacity: 4, Schema: info.Schema},
		info.Layout, other, 0, segment.FlagDurable)
	if err == nil {
		err = os.WriteFile(filepath.Join(copied, segment.Name(4)), image, 0o640)
	}
	if err != nil {
		t.Fatal(err)
	}
	put(t, s, 3)
	r := must[BackupReport](t)(BackupWith(context.Background(), dir, copied, adopting))
	if r.Kept != 1 || r.Copied < 2 || r.FirstSeq != 0 || r.EndSeq != 13 {
		t.Errorf("the second run: %+v, want one segment kept", r)
	}
	c := must[*Reader](t)(OpenReader(copied))
	defer c.Close()
	got, want := must[*Snapshot](t)(c.Snapshot()), must[*Snapshot](t)(s.Snapshot())
	defer got.Close()
	defer want.Close()
	if string(all(t, got)) != string(all(t, want)) {
		t.Error("the copy's records are not the stream's")
	}

	// A quick run cannot compare records that are damaged, so only the header's checksum shows that they are others.
	for i := segment.HeaderSize; i < segment.HeaderSize+16; i++ {
		image[i] ^= 0xff
	}
	if err := streamdir.Replace(disk.OS(), copied, segment.Name(4), disk.Content(image)); err != nil {
		t.Fatal(err)
	}
	r = must[BackupReport](t)(BackupWith(context.Background(), dir, copied, BackupOptions{Quick: true}))
	if r.Copied != 1 || r.Older != "" {
		t.Errorf("the third run: %+v, want one segment copied, and one history", r)
	}
}
