package tier

import (
	"errors"
	"os"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/volumetest"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// newOverdueStream has uploaded two segments that its seven days exclude, and one that they keep.
func newOverdueStream(t *testing.T) *keptStream {
	k := newKeptStream(t, segment.Columns)
	k.set(k.dir, 7)
	k.add(30, 20, 1)
	k.uploadFrom(k.dir)
	return k
}

func (k *keptStream) uploadFrom(dir string) { noError(k.t, errorOf(k.tier(dir).Upload(k.t.Context()))) }

func (k *keptStream) expectBucket(first stream.Seq, days int) {
	k.t.Helper()
	status, err := k.tier(k.dir).Status(k.t.Context())
	noError(k.t, err)
	if status.First != first || status.KeepDays != days {
		k.t.Fatalf("the bucket begins at %d and keeps %d days, want %d and %d", status.First, status.KeepDays, first, days)
	}
}

func TestNoDirectoryLowersWhatAnotherHasRecorded(t *testing.T) {
	raise := func(k *keptStream, dir string) {
		k.set(dir, 2557)
		k.uploadFrom(dir)
	}
	for name, history := range map[string]func(*keptStream){
		"a copy": func(k *keptStream) { raise(k, k.copyDir()) },
		"a copy, back to an earlier value": func(k *keptStream) {
			raise(k, k.dir)
			k.set(k.dir, 7)
			k.uploadFrom(k.dir)
			raise(k, k.copyDir())
		},
		"a volume that was rolled back": func(k *keptStream) {
			undo := volumetest.Snapshot(k.t, k.dir)
			raise(k, k.dir)
			undo()
		},
		"a copy, before the upgrade": func(k *keptStream) {
			raise(k, k.copyDir())
			noError(k.t, os.Remove(k.tier(k.dir).ownDaysPath()))
			k.set(k.dir, 7) // a newer stream.json proves nothing
		},
	} {
		t.Run(name, func(t *testing.T) {
			k := newOverdueStream(t)
			history(k)
			noError(t, errorOf(k.serve(k.dir)), errorOf(k.serve(k.dir)))
			_, err := k.tier(k.dir).Expire(t.Context(), ExpireOptions{Before: time.Now().UnixNano()})
			if !errors.Is(err, ErrFenced) {
				t.Errorf("an erasure returns %v", err)
			}
			k.expectBucket(0, 2557)
			noError(t, k.tier(k.dir).Adopt(t.Context()), errorOf(k.serve(k.dir)))
			k.expectBucket(4, 7)
		})
	}
}

func TestDirectoryBehindItsBucketExpiresNothing(t *testing.T) {
	k := newOverdueStream(t)
	old := *k
	k.dir = k.copyDir()
	k.add(0)
	k.uploadFrom(k.dir)
	for range 2 { // the second time it has more records, but other ones
		if _, err := k.tier(old.dir).Expire(t.Context(), ExpireOptions{BySettings: true}); !errors.Is(err, ErrForked) {
			t.Errorf("the expiry returns %v", err)
		}
		old.add(1, 1)
	}
	k.expectBucket(0, 7)
}

func TestWrongClockExpiresNothing(t *testing.T) {
	k := newOverdueStream(t)
	k.m.Tick(-20 * day)
	for _, o := range []ExpireOptions{{BySettings: true}, {BySettings: true, DryRun: true}, {Before: time.Now().UnixNano()}} {
		if _, err := k.tier(k.dir).Expire(t.Context(), o); !errors.Is(err, ErrClock) {
			t.Errorf("%+v returns %v", o, err)
		}
	}
	k.expectBucket(0, 7)
	k.m.Tick(20*day - time.Hour)
	noError(t, errorOf(k.serve(k.dir)))
	k.expectBucket(4, 7)
}

func TestPreviewOfAnExpiryIsItsEffect(t *testing.T) {
	k := newOverdueStream(t)
	expect := func(o ExpireOptions, want ExpireReport) {
		t.Helper()
		for _, o.DryRun = range []bool{true, false} {
			got, err := k.tier(k.dir).Expire(t.Context(), o)
			got.Deleted = 0 // only the attempt shows which objects are locked
			if err != nil || got != want {
				t.Fatalf("%+v returns %+v, %v; want %+v", o, got, err, want)
			}
		}
	}
	bySettings := ExpireOptions{BySettings: true}
	expect(bySettings, ExpireReport{Segments: 2, First: 4, Expired: stream.Range{To: 4}})
	k.set(k.dir, 25)
	expect(bySettings, ExpireReport{First: 2, Reinstated: stream.Range{From: 2, To: 4}})
	k.m.Tick(2 * day)
	expect(bySettings, ExpireReport{First: 2, PastGrace: 2})
	expect(ExpireOptions{Before: time.Now().Add(-25 * day).UnixNano()}, ExpireReport{First: 2, Erased: 2})
}

func TestCountersOfExpiryOutliveTheSettings(t *testing.T) {
	k := newOverdueStream(t)
	var last *Worker
	for _, days := range []int{7, 25, 0} {
		k.set(k.dir, days)
		k.uploadFrom(k.dir) // as tier set does, in a process of its own
		info, err := stream.ReadInfo(k.dir)
		noError(t, err)
		w := newWorker(info, Options{Patience: -1}, new(Buckets), 0)
		w.Succeed(last)
		w.shared.client, w.shared.healthy = k.m, true
		noError(t, w.Upload(t.Context()))
		last = w
	}
	if s := last.Stats(); s.Expired != 4 || s.Reinstated != 4 {
		t.Errorf("%d records have expired and %d are back, want 4 and 4", s.Expired, s.Reinstated)
	}
}
