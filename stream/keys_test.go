package stream

import (
	"math/rand/v2"
	"strings"
	"sync"
	"syscall"
	"testing"

	"example.com/ledger/internal/disk/sim"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/internal/metafile"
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

// drop drops the record, and returns how many keys are saved and the latest ts of those that are lost.
func (q keyedQueue) drop() (saved int, gone int64) {
	_, err := q.s.Retain(retention.Policy{BeforeSeq: 1}, false)
	q.ok(err)
	snap, err := q.s.Snapshot()
	q.ok(err)
	defer snap.Close()
	gaps, _, err := internalAPI{}.KeyGaps(snap, "id", 0)
	q.ok(err)
	f, err := savedkeys.Read(q.s.fsys, "/s", q.s.id)
	q.ok(err)
	return len(f.Rule("id").Keys), gaps.Gone
}

func TestSavedKeysSurvivePowerCuts(t *testing.T) {
	q, random := newKeyedQueue(t), rand.New(rand.NewPCG(1, 2))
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
	for _, image := range images {
		s, err := openOn(image.FS(), "/s", OpenOptions{})
		q.ok(err)
		if saved, gone := (keyedQueue{t, image, s}).drop(); saved != 1 || gone != savedkeys.Never {
			t.Fatalf("%d keys, gone until %d:\n%v", saved, gone, image)
		}
		q.ok(s.Close())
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
}

func TestSavedKeysAheadSpareTheDrop(t *testing.T) {
	for _, lengthened := range []bool{false, true} {
		q := newKeyedQueue(t)
		chosen, err := q.s.Retain(retention.Policy{BeforeSeq: 1}, true)
		q.ok(err)
		internalAPI{}.SaveKeysAhead(q.s, chosen)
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
