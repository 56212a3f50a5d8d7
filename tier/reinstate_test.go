package tier

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/engine/codes"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

func wantError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("%v, want %v", err, want)
	}
}

// applySettings sets the days to keep, and runs a server's turn.
func (s *scene) applySettings(days int) stream.TierStats {
	s.t.Helper()
	s.set(s.dir, days)
	stats, err := s.serve(s.dir)
	noError(s.t, err)
	return stats
}

func (s *scene) wantFirst(first stream.Seq) Status {
	s.t.Helper()
	status, err := s.tier().Status(s.t.Context())
	if err != nil || status.First != first {
		s.t.Fatalf("%+v, %v; want the records from %d", status, err, first)
	}
	return status
}

// forgetReasons writes a root as a release does that has neither Erased nor Lapsed.
func (s *scene) forgetReasons() {
	tr := s.tier()
	noError(s.t, tr.onNewestRoot(s.t.Context(), func(base *manifest) error {
		next := base.clone()
		next.Number, next.Erased, next.Lapsed = base.Number+1, 0, 0
		return tr.commit(s.t.Context(), next)
	}))
}

func TestExpiryIsTakenBackInSteps(t *testing.T) {
	s := newScene(t)
	if stats := s.applySettings(10); stats.Expired != 16 {
		t.Fatalf("%+v", stats)
	}
	noError(t, s.retain(s.dir, 1))
	s.b = coldBucket{s.m, "/segments/"} // no object is read
	for _, step := range []struct {
		days int
		back stream.Range
	}{{15, stream.Range{From: 12, To: 16}}, {15, stream.Range{}}, {20, stream.Range{From: 2, To: 12}}} {
		s.set(s.dir, step.days)
		if r, err := s.tier().Upload(t.Context()); err != nil || r.Reinstated != step.back {
			t.Fatalf("%d days: %+v, %v", step.days, r, err)
		}
	}
	s.m.Tick(2 * day)
	s.applySettings(20)
	if got := s.readable(); len(got) != 11 || len((&archive{t: t, b: s.m}).keys("/segments/")) != 11 {
		t.Errorf("readable: %v", got)
	}
}

func TestErasedRecordsStayErased(t *testing.T) {
	for _, released := range []bool{false, true} {
		s := newScene(t)
		s.applySettings(10)
		erase := ExpireOptions{Before: s.times[6].UnixNano()}
		noError(t, errorOf(s.tier().Expire(t.Context(), erase)))
		if released {
			s.forgetReasons()
		}
		if stats := s.applySettings(0); stats.Reinstated != 4 {
			t.Errorf("%+v", stats)
		}
		s.wantFirst(12)
		noError(t, s.retain(s.dir, 1))
		if s.onDisk(5) {
			t.Error("retention keeps an erased segment")
		}
	}
}

func TestExpiryOfUnknownReasonIsNeitherFinishedNorTakenBack(t *testing.T) {
	s := newScene(t)
	noError(t, errorOf(s.serve(s.dir)), errorOf(s.tier().Expire(t.Context(), ExpireOptions{Before: 1 << 62})))
	s.forgetReasons()
	s.m.Set(s.tier().store.prefix+erasedKey, nil)
	s.m.Tick(2 * day)
	if held := s.applySettings(30).ExpiryHeld; !strings.Contains(held, "[0, 24) have expired") {
		t.Errorf("held by %q", held)
	}
	noError(t, s.retain(s.dir, 1))
	if status := s.wantFirst(24); !s.onDisk(4) || status.Held == "" {
		t.Errorf("%+v; the local copies are left: %v", status, s.onDisk(4))
	}
	if stats := s.applySettings(31); stats.Reinstated != 24 || stats.ExpiryHeld != "" || len(s.readable()) != 12 {
		t.Errorf("after a raise: %+v", stats)
	}
}

func TestCopyShortensOnlyAfterAnAdoption(t *testing.T) {
	s := newScene(t)
	original := s.dir
	s.dir = s.copyDir()
	s.at = s.dir
	if stats := s.applySettings(10); stats.Expired != 0 || !strings.Contains(stats.ExpiryHeld, "tier adopt") {
		t.Errorf("%+v", stats)
	}
	wantError(t, errorOf(s.tier().Expire(t.Context(), ExpireOptions{Before: s.times[1].UnixNano()})), ErrFenced)
	restored := filepath.Join(t.TempDir(), "fills")
	noError(t, errorOf(Restore(t.Context(), s.m, s.tier().id(), restored, Options{})))
	if info, err := stream.ReadInfo(restored); err != nil || keepDaysOf(info.Tier) != 30 {
		t.Errorf("a restore has the settings %s, %v", info.Tier, err)
	}

	noError(t, s.tier().Adopt(t.Context()))
	if stats := s.applySettings(10); stats.Expired != 16 || stats.ExpiryHeld != "" {
		t.Errorf("after the adoption: %+v", stats)
	}
	wantError(t, errorOf(s.serve(original)), ErrFenced)
}

func TestOwnerFencesItsCopies(t *testing.T) {
	s := newScene(t)
	running, other := s.tier(), s.copyDir()
	noError(t, errorOf(running.Upload(t.Context())), s.tier().Adopt(t.Context()), errorOf(running.Upload(t.Context())))
	wantError(t, errorOf(s.serve(other)), ErrFenced)
}

func TestExpiryIsLoggedAndSaysWhatHoldsIt(t *testing.T) {
	k := newKeptStream(t, segment.Columns)
	k.set(k.dir, 30)
	k.add(90, -3000, 80, 70, 60, 50, 40, 0)
	var log bytes.Buffer
	tr := openTier(t, k.dir, k.m, Options{entriesMax: 4, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	noError(t, errorOf(tr.Upload(t.Context())))
	r, err := tr.Expire(t.Context(), ExpireOptions{BySettings: true})
	if err != nil || !strings.Contains(r.Held, "among [2, 4)") || !strings.Contains(r.Held, " 10 later records") {
		t.Errorf("%+v, %v", r, err)
	}
	if !strings.Contains(log.String(), "from=0 to=2 keep_days=30") {
		t.Errorf("the log has %q", log.String())
	}
	wantError(t, errorOf(tr.Expire(t.Context(), ExpireOptions{Before: 1, BySettings: true})), stream.ErrOption)
}

func TestReinstatedRecordsMayNotGoMissing(t *testing.T) {
	x := newSigned(t, 40)
	old := x.checkpoint()
	keep := func(days int) {
		noError(t, errorOf(x.Alter(stream.Change{Tier: new(Settings{URL: "s3://bucket", KeepDays: days}.String())})))
	}
	keep(1)
	x.upload()
	x.tr.o.Evidence = x.o
	noError(t, errorOf(x.tr.Expire(t.Context(), ExpireOptions{BySettings: true})))
	noError(t, errorOf(x.Retain(retention.Policy{KeepRecords: 8}, false)))
	expired := x.restore()

	keep(0)
	x.tr.o.Evidence = evidence.Options{}
	wantError(t, errorOf(x.tr.Upload(t.Context())), stream.ErrNoSigner)
	x.tr.o.Evidence = x.o
	if r := x.upload(); r.Reinstated != (stream.Range{To: 40}) {
		t.Fatalf("%+v", r)
	}
	x.upload() // the entry that completes it
	restored := x.restore()
	if r := x.verified(x.logOf(restored), old); r.Verified != 40 || len(r.Removed) > 0 {
		t.Errorf("%+v", r)
	}

	// The records are taken away again, with the drops.json of the expiry as an excuse.
	drops, err := os.ReadFile(filepath.Join(expired, "drops.json"))
	noError(t, err, os.WriteFile(filepath.Join(restored, "drops.json"), drops, 0o600))
	o := evidence.VerifyOptions{Against: []evidence.Checkpoint{old}, Keys: x.keys}
	wantError(t, errorOf(x.logOf(restored).Verify(t.Context(), o)), evidence.ErrTampered)
}

func TestThinRestorePassesOverUnreadableObjects(t *testing.T) {
	for _, first := range []int{2, 22} { // one that it leaves, and the newest
		for _, cold := range []bool{true, false} {
			s := newScene(t)
			noError(t, errorOf(s.serve(s.dir)))
			key := (&archive{t: t, b: s.m}).keys(segmentAt(first))[0]
			body := s.m.Objects()[key]
			if s.b = (coldBucket{s.m, key}); !cold {
				s.b = s.m
				s.m.Set(key, body[:50])
			}
			var log bytes.Buffer
			o := Options{Thin: true, Logger: slog.New(slog.NewTextHandler(&log, nil))}
			dest := filepath.Join(t.TempDir(), "fills")
			r, err := Restore(t.Context(), s.b, s.tier().id(), dest, o)
			named := strings.Contains(log.String(), segmentAt(first))
			if err != nil || r.First != 0 || r.End != 24 || !named && (first > 2 || !cold) {
				t.Fatalf("segment %d, cold %v: %+v, %v\n%s", first, cold, r, err, &log)
			}
			s.dir = dest
			s.add(0)
			s.m.Set(key, body)
			if got := s.readable(); len(got) != 13 {
				t.Errorf("segment %d, cold %v: readable are %v", first, cold, got)
			}
		}
	}
}

func TestThinRestoreReadsTheCodesOfEveryLayout(t *testing.T) {
	for _, layout := range []segment.Layout{segment.Rows, segment.Columns, segment.Packed} {
		k := newKeptStream(t, layout)
		k.add(3, 2, 1, 0)
		noError(t, errorOf(k.serve(k.dir)), k.retain(k.dir, 1), errorOf(k.serve(k.dir)))
		dest := filepath.Join(t.TempDir(), "fills")
		noError(t, errorOf(Restore(t.Context(), k.m, k.tier(k.dir).id(), dest, Options{Thin: true})))
		if held, err := codes.InDir(dest, "px", 8); err != nil || len(held.Held) > 0 { // its URL leads nowhere
			t.Errorf("%v: %v, %v", layout, held, err)
		}
	}
}
