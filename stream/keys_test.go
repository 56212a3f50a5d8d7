package stream

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
)

// keyedQueue has a declared window, and one sealed record at the time 100.
type keyedQueue struct {
	*testing.T
	disk *sim.Disk
	s    *Stream
}

func (q keyedQueue) ok(err error) {
	q.Helper()
	if err != nil {
		q.Fatal(err)
	}
}

func newKeyedQueue(t *testing.T) keyedQueue {
	q := keyedQueue{T: t, disk: sim.New()}
	layout, err := schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: schema.U64})
	q.ok(err)
	q.s, err = createOn(q.disk.FS(), "/s", Options{Schema: layout, Capacity: 8})
	q.ok(err)
	t.Cleanup(func() { _ = q.s.Close() })
	q.ok(internalAPI{}.DeclareKeys(q.s, savedkeys.Window{Fields: "id", Span: 50}))
	record := make([]byte, layout.Width())
	schema.PutTime(record, 100)
	q.ok(layout.PutUint(record, 0, 7))
	_, _, err = q.s.Append(record)
	q.ok(err)
	q.ok(q.s.Seal())
	return q
}

// drop drops the records, and returns how many keys are saved and the latest ts of those that are lost.
func (q keyedQueue) drop() (saved int, gone int64) {
	_, err := q.s.Retain(retention.Policy{BeforeSeq: 1 << 20}, false)
	q.ok(err)
	q.s.awaitIdle()
	snap, err := q.s.Snapshot()
	q.ok(err)
	defer snap.Close()
	gaps, err := internalAPI{}.SavedKeys(snap).Missing("id", 0)
	q.ok(err)
	place := q.s.gone.keyPlace()
	f, err := place.Read()
	q.ok(err)
	for _, run := range f.Runs() {
		q.ok(place.Check(run))
		saved += int(run.Count)
	}
	return saved, gaps.Gone
}

// add seals records with new keys at these times.
func (q keyedQueue) add(times ...int64) {
	for _, ts := range times {
		record := make([]byte, q.s.Schema().Width())
		schema.PutTime(record, ts)
		q.ok(q.s.Schema().PutUint(record, 0, 7+uint64(q.s.Cursors().Appended)))
		_, _, err := q.s.Append(record)
		q.ok(err)
	}
	q.ok(q.s.Seal())
}

// makeOld rewrites the saved keys as version 1, which has them in keys.json. times are those of the dropped records.
func (q keyedQueue) makeOld(times ...int64) {
	type rule struct {
		savedkeys.Rule
		Count int `json:"count"`
	}
	place := q.s.gone.keyPlace()
	f, err := place.Read()
	q.ok(err)
	f.Version, f.Rules[0].Runs = 1, nil
	old := struct {
		*savedkeys.File
		Rules []rule `json:"rules"`
		Data  []byte `json:"data"`
	}{File: f, Rules: []rule{{*f.Rules[0], len(times)}}}
	for seq, ts := range times {
		record := make([]byte, q.s.Schema().Width())
		q.ok(q.s.Schema().PutUint(record, 0, 7+uint64(seq)))
		hash, _ := savedkeys.Hash(q.s.Schema(), q.s.Schema().Members(), record)
		old.Data, err = binary.Append(old.Data, binary.LittleEndian, savedkeys.Key{Hash: hash, Time: ts, Seq: uint64(seq)})
		q.ok(err)
	}
	b, err := metafile.EncodeSidecar(old)
	q.ok(err)
	q.ok(disk.Replace(place.FS, "/s/"+metafile.KeysFile, disk.Content(b)))
	q.ok(place.Sweep(savedkeys.New("")))
}

// The drop migrates keys.json 1, adds a run, and rewrites the first without its expired key.
func TestSavedKeysSurvivePowerCuts(t *testing.T) {
	q, random := newKeyedQueue(t), rand.New(rand.NewPCG(1, 2))
	q.add(slices.Repeat([]int64{190}, 8)...)
	q.drop()
	q.makeOld(append([]int64{100}, slices.Repeat([]int64{190}, 8)...)...)
	q.add(slices.Repeat([]int64{260}, 8)...)
	var mu sync.Mutex
	var images []*sim.Disk
	q.disk.SetHook(func(sim.Op) error {
		mu.Lock()
		defer mu.Unlock()
		images = append(images, q.disk.CutRandom(random, 0), q.disk.CutRandom(random, 0.5), q.disk.Kill())
		return nil
	})
	q.drop()
	q.ok(q.s.Close())
	for i := 0; i < len(images); i += longtest.Pick(23, 1, 1) {
		s, err := OpenOn(images[i].FS(), "/s", OpenOptions{})
		q.ok(err)
		saved, gone := keyedQueue{t, images[i], s}.drop()
		if want := map[int]int64{17: savedkeys.Never, 16: 100}; gone != want[saved] {
			t.Fatalf("%d keys, gone until %d:\n%v", saved, gone, images[i])
		}
		q.ok(s.Close())
	}
}

func TestSavedKeysLeaveTheWindow(t *testing.T) {
	q := newKeyedQueue(t)
	q.add(100, 1000)
	if st, err := q.s.Stats(); err != nil || st.UniqueWindow != 2 {
		t.Errorf("%d records in the window, %v", st.UniqueWindow, err)
	}
	for now := int64(1000); now < 1400; now += 20 {
		q.add(now, now, now, now)
		saved, gone := q.drop()
		entries, err := q.s.fsys.ReadDir("/s")
		q.ok(err)
		runs := slices.DeleteFunc(entries, func(e disk.Entry) bool { return !metafile.IsKeyRun(e.Name) })
		if saved > 33 || len(runs) > 6 || gone > now-100 {
			t.Fatalf("at %d: %d keys in %d runs, gone until %d", now, saved, len(runs), gone)
		}
	}
}

func TestSavedKeysAreMergedBesideDrops(t *testing.T) {
	q, drops := newKeyedQueue(t), longtest.Pick(35, 150, 1500)
	for range drops {
		q.add(100)
		_, err := q.s.Retain(retention.Policy{BeforeSeq: 10000}, false)
		q.ok(err)
	}
	saved, gone := q.drop()
	f, err := q.s.gone.keyPlace().Read()
	q.ok(err)
	if saved != drops+1 || gone != savedkeys.Never || len(f.Runs()) > min(drops-31, 96) {
		t.Errorf("%d keys in %d runs, gone until %d", saved, len(f.Runs()), gone)
	}
}

func TestBackupCopiesEachRunOnce(t *testing.T) {
	q := newKeyedQueue(t)
	var writes atomic.Int32
	q.disk.SetHook(func(op sim.Op) error {
		if strings.Contains(op.Path, "copy") && strings.HasSuffix(op.Path, ".keys.tmp") && op.Len > 0 {
			writes.Add(1)
		}
		return nil
	})
	for range 3 {
		q.add(100)
		q.drop()
		_, err := backupOn(t.Context(), q.disk.FS(), "/s", "/copy", BackupOptions{})
		q.ok(err)
	}
	if writes.Load() != 3 {
		t.Errorf("%d writes for 3 runs", writes.Load())
	}
}

func TestSavedKeysDoNotKeepADiskFull(t *testing.T) {
	q := newKeyedQueue(t)
	q.disk.SetHook(func(op sim.Op) error {
		if strings.Contains(op.Path, metafile.KeysFile+".") && op.Len > 0 {
			return syscall.ENOSPC
		}
		return nil
	})
	if saved, gone := q.drop(); saved != 0 || gone != 100 {
		t.Errorf("%d keys, gone until %d", saved, gone)
	}
	snap, err := q.s.Snapshot()
	q.ok(err)
	defer snap.Close()
	for _, c := range []struct {
		after    int64
		distance uint64
		want     bool
	}{{99, 1, true}, {100, 1, false}, {99, 2, false}} {
		if _, found := (internalAPI{}).SavedKeys(snap).FirstWithoutKeys(c.after, c.distance); found != c.want {
			t.Errorf("%+v: %v", c, found)
		}
	}
}

func TestSavedKeysAheadSpareTheDrop(t *testing.T) {
	for _, lengthened := range []bool{false, true} {
		q := newKeyedQueue(t)
		chosen, err := q.s.Retain(retention.Policy{BeforeSeq: 1}, true)
		q.ok(err)
		(&Replica{q.s}).SaveKeysAhead(chosen)
		if lengthened {
			q.ok(internalAPI{}.DeclareKeys(q.s, savedkeys.Window{Fields: "id", Span: 60}))
		}
		rewritten := false
		q.disk.SetHook(func(op sim.Op) error {
			if strings.Contains(op.Path, metafile.KeysFile+".") && op.Len > 0 {
				rewritten = true
			}
			return nil
		})
		if saved, gone := q.drop(); saved != 1 || gone != savedkeys.Never || rewritten != lengthened {
			t.Errorf("longer window %v: %d keys, gone until %d, rewritten %v", lengthened, saved, gone, rewritten)
		}
	}
}
