package tier

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/format/catalogue"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// newDisorderedScene has segments of 20, 100 and 0 days, of which only the last is on the disk.
func newDisorderedScene(t *testing.T) *scene {
	k := newKeptStream(t, segment.Columns)
	k.add(20, 100, 0)
	noError(t, errorOf(k.serve(k.dir)), k.retain(k.dir, 1), errorOf(k.serve(k.dir)))
	return &scene{keptStream: k, at: k.dir, fsys: k.tier(k.dir).fsys, b: k.m}
}

func (s *scene) objects(part string) []string { return (&archive{t: s.t, b: s.m}).keys(part) }

// loseRoots deletes the newest n roots, or all of them for 0.
func (s *scene) loseRoots(n int) {
	keys := s.objects("/root/")
	if n > 0 {
		keys = keys[len(keys)-n:]
	}
	for _, key := range keys {
		noError(s.t, s.m.Delete(s.t.Context(), key, ""))
	}
}

func TestExpiryOfAQuietStreamIsTakenBackInAnyOrder(t *testing.T) {
	s := newDisorderedScene(t)
	s.applySettings(200)
	s.set(s.dir, 7)
	noError(t, errorOf(s.tier().Upload(t.Context())))
	s.m.Tick(31 * day) // the expiry then deletes the root that has the times
	s.applySettings(7)
	s.wantFirst(4)
	if stats := s.applySettings(30); stats.Reinstated != 4 {
		t.Errorf("%+v", stats)
	}
	s.m.Tick(2 * day)
	s.applySettings(30)
	if got := s.readable(); len(got) != 3 {
		t.Errorf("readable: %v", got)
	}
}

func TestEndOfALockDeletesNothingThatIsKept(t *testing.T) {
	s := newDisorderedScene(t)
	locked := &lockedBucket{namedMemory: s.m, on: true}
	s.b = locked
	expire := func(o ExpireOptions) ExpireReport {
		report, err := s.tier().Expire(t.Context(), o)
		noError(t, err)
		s.m.Tick(2 * day)
		return report
	}
	s.set(s.dir, 7)
	expire(ExpireOptions{BySettings: true})
	expire(ExpireOptions{BySettings: true})
	s.set(s.dir, 30)
	locked.on = false
	report := expire(ExpireOptions{BySettings: true})
	if !strings.Contains(report.Held, "[0, 2)") || len(s.objects("/segments/")) != 3 {
		t.Errorf("%+v", report)
	}
	expire(s.tier().expireOptions(25))
	if len(s.objects(segmentAt(0))) != 1 {
		t.Error("an erasure of records older than 25 days took those of 20")
	}
	expire(s.tier().expireOptions(10))
	expire(s.tier().expireOptions(10))
	if left := s.objects("/segments/"); len(left) != 1 {
		t.Errorf("left after the erasure: %v", left)
	}
}

func TestRepairLeavesErasedRecordsErased(t *testing.T) {
	for _, lost := range []int{1, 0} {
		s := newScene(t)
		s.applySettings(0)
		noError(t, errorOf(s.tier().Expire(t.Context(), ExpireOptions{Before: s.times[6].UnixNano()})))
		s.loseRoots(lost)
		for range 2 {
			noError(t, errorOf(s.tier().Repair(t.Context(), false)), errorOf(s.tier().Upload(t.Context())))
			s.wantFirst(12)
		}
		s.m.Tick(2 * day)
		s.applySettings(30)
		if left := s.objects("/segments/"); len(left) != 6 {
			t.Errorf("%d lost roots: the bucket has %v", lost, left)
		}
	}
}

func TestNoteOfAnErasureIsCheckedAndNeverFalls(t *testing.T) {
	s := newScene(t)
	store := s.tier().store
	noError(t, store.writeErased(t.Context(), 12), store.writeErased(t.Context(), 4))
	if end, err := store.readErased(t.Context()); end != 12 || err != nil {
		t.Errorf("%d, %v", end, err)
	}
	wrong := encodeNumber(12)
	wrong[0] = '9'
	s.m.Set(store.prefix+erasedKey, wrong)
	if end, err := store.readErased(t.Context()); end != 0 || err != nil {
		t.Errorf("with a wrong digit: %d, %v", end, err)
	}
}

func TestOpenReaderSeesRecordsComeBack(t *testing.T) {
	s := newScene(t)
	s.applySettings(10)
	r, _ := newReader(t, s.tier(), 0)
	readFirst := func() error {
		snap, err := r.Snapshot()
		noError(t, err)
		defer snap.Close()
		return errorOf(snap.Get(nil, 0))
	}
	wantError(t, readFirst(), stream.ErrDropped)
	s.applySettings(30)
	noError(t, readFirst())
}

func TestLostCatalogueHidesNoRecordsThatAreBack(t *testing.T) {
	s := newScene(t)
	s.applySettings(10)
	dest := filepath.Join(t.TempDir(), "fills")
	noError(t, errorOf(Restore(t.Context(), s.m, s.tier().id(), dest, Options{})))
	s.dir, s.at = dest, dest
	noError(t, s.tier().Adopt(t.Context()))
	s.applySettings(30)
	noError(t, os.Remove(filepath.Join(dest, metafile.Tier, catalogue.ArchiveFile)))
	if got := s.readable(); len(got) != 12 {
		t.Errorf("readable: %v", got)
	}
}
