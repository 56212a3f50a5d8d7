package evidence

import (
	"context"
	"errors"
	"math"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/internal/testkit/streamtest"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// Someone without the key edits stream.json, so that the writer would delete records and sign that.
func TestForgedDeletionRulesAreNotSigned(t *testing.T) {
	keep, bucket := retention.Policy{KeepRecords: 1000}, `{"url":"file:///b"}`
	for name, c := range map[string]struct {
		tier   string
		forge  func(*metafile.Stream)
		remedy stream.Change
	}{
		"retention policy": {"", func(s *metafile.Stream) { s.Retention.KeepRecords = 1 }, stream.Change{Retention: &keep}},
		"without a bucket": {bucket, func(s *metafile.Stream) { s.Tier = nil }, stream.Change{Tier: &bucket}},
		"for 1 days": {bucket, func(s *metafile.Stream) { s.Tier = []byte(`{"url":"file:///b","keep_days":1}`) },
			stream.Change{Tier: &bucket}},
	} {
		r, signed := signedRig(t, stream.Options{})
		r.reopen(r.fs)
		must(r.s.Alter(stream.Change{Retention: &keep, Tier: &c.tier}))
		check(r.s.Close())
		r.editSettings(c.forge)
		r.reopen(r.fs)
		deletion := stream.Action{Kind: stream.ActionDelete, Ranges: []stream.Range{{To: 100}}}
		is(t, failure(r.log.Begin(t.Context(), deletion)), ErrTampered, name)
		is(t, failure(r.s.Alter(stream.Change{Capacity: new(7)})), ErrTampered, name)
		r.append(1)
		if report := must(verifyOn(r.fs, signed, r.checkpoint())); report.Verified != 251 { // signing continues
			t.Errorf("%s: %+v", name, report)
		}
		must(r.s.Alter(c.remedy))
		must(r.log.Begin(t.Context(), deletion))
	}
}

// A copy may have moved to another bucket, or have dropped both its bucket and its policy.
func TestSettingsOfCopiesAllowRetention(t *testing.T) {
	for _, edit := range []func(*metafile.Stream){
		func(s *metafile.Stream) { s.Tier = []byte(`{"url":"file:///moved","keep_days":9}`) },
		func(s *metafile.Stream) { s.Tier, s.Retention = nil, retention.Policy{} },
	} {
		r, _ := signedRig(t, stream.Options{})
		r.reopen(r.fs)
		must(r.s.Alter(stream.Change{Retention: &retention.Policy{KeepRecords: 1000},
			Tier: new(`{"url":"file:///b","keep_days":9}`)}))
		check(r.s.Close())
		r.editSettings(edit)
		r.reopen(r.fs)
		must(r.log.Begin(t.Context(), stream.Action{Kind: stream.ActionDelete, Ranges: []stream.Range{{To: 100}}}))
	}
}

func TestChangesDuringAnInterruptedEnable(t *testing.T) {
	r := newRig(t, stream.Options{Capacity: 10})
	r.append(25)
	check(must(Open(r.s, r.o)).Start(t.Context(), Start{}))
	must(r.s.Alter(stream.Change{Retention: &retention.Policy{KeepRecords: 1000}}))
	r.alter(addFee)
	c := r.enable()
	must(r.s.Retain(retention.Policy{BeforeSeq: 10}, false))
	if report := must(verifyOn(r.fs, c)); report.Verified != 15 {
		t.Errorf("%+v", report)
	}
}

// After a failed sync of the directory, the change is on disk although the writer does not have it.
func TestPoisonedActionIsNotCancelled(t *testing.T) {
	for name, action := range map[string]func(*stream.Stream) error{
		metafile.DropsFile:  func(s *stream.Stream) error { return failure(s.Retain(retention.Policy{BeforeSeq: 100}, false)) },
		metafile.StreamFile: func(s *stream.Stream) error { return failure(s.Alter(stream.Change{Schema: &addFee})) },
	} {
		r, c := signedRig(t, stream.Options{})
		r.reopen(r.fs)
		engine.AwaitIdle(r.s) // or a new journal's sync could take the failure
		var renamed atomic.Bool
		r.disk.SetHook(func(op sim.Op) error {
			if op.Kind == sim.OpSyncDir && renamed.Swap(false) {
				return syscall.EIO
			}
			if op.Kind == sim.OpRename && strings.Contains(op.Path, name) {
				renamed.Store(true)
			}
			return nil
		})
		if err := action(r.s); !errors.Is(err, syscall.EIO) {
			t.Fatalf("%s: %v", name, err)
		}
		r.disk.SetHook(nil)
		r.reopen(r.fs)
		must(verifyOn(r.fs, c, r.checkpoint()))
		if kinds := r.kinds(); !strings.HasSuffix(kinds, "completed") {
			t.Errorf("%s: %s", name, kinds)
		}
	}
}

// Close can overtake an alteration that has just replaced stream.json.
func TestAlterationThatCloseOvertookIsNotCancelled(t *testing.T) {
	r, c := signedRig(t, stream.Options{})
	r.reopen(r.fs)
	done := must(r.log.Begin(t.Context(), r.altering(addFee)))
	r.editSettings(func(s *metafile.Stream) { *s = s.WithVersions(must(s.Versions().With(addFee, 250))) })
	done(stream.ErrClosed)
	r.reopen(r.fs)
	must(verifyOn(r.fs, c, r.checkpoint()))
}

// A backup taken during a deletion has its intent, and keeps those of the records that it had copied before.
func TestOutcomeOfADeletionInARestoredBackup(t *testing.T) {
	r, c := signedRig(t, stream.Options{})
	r.reopen(r.fs)
	must(r.log.Begin(t.Context(), stream.Action{Kind: stream.ActionDelete, Ranges: []stream.Range{{To: 200}}}))
	r.lose(100, 200)
	if report := must(verifyOn(r.fs, c, r.checkpoint())); report.Verified != 150 {
		t.Errorf("%+v after %s", report, r.kinds())
	}
}

// A fakeBucket has no segments, and begins at first.
type fakeBucket struct {
	stream.Tier
	first *stream.Seq // nil: it cannot be reached
}

func (b *fakeBucket) View(context.Context, stream.Seq) (stream.RemoteView, error) {
	if b.first == nil {
		return nil, syscall.ECONNREFUSED
	}
	return fakeView(*b.first), nil
}

func (*fakeBucket) Close() error { return nil }

type fakeView stream.Seq

func (v fakeView) First() stream.Seq                                { return stream.Seq(v) }
func (fakeView) Find(stream.Seq) (*segment.File, stream.Seq, error) { return nil, math.MaxUint64, nil }
func (fakeView) Close()                                             {}

// The disk still has the records, so only the bucket can tell whether an interrupted expiry took place.
func TestOutcomeOfAnExpiry(t *testing.T) {
	for first, want := range map[stream.Seq]string{0: "delete cancelled", 100: "delete completed"} {
		r, _ := signedRig(t, stream.Options{})
		b := &fakeBucket{}
		r.s = must(streamtest.Open(r.fs, dir, stream.OpenOptions{Evidence: r.attach,
			Tier: func(*stream.Stream, stream.Tier) (stream.Tier, error) { return b, nil }}))
		must(r.s.Alter(stream.Change{Tier: new(`{"url":"file:///b"}`)}))
		r.cancel(stream.Action{Kind: stream.ActionDelete, Reason: expiryReason, Ranges: []stream.Range{{To: 100}}})
		if kinds := r.kinds(); !strings.HasSuffix(kinds, "delete") {
			t.Errorf("without the bucket: %s", kinds)
		}
		b.first = &first
		r.checkpoint()
		if kinds := r.kinds(); !strings.HasSuffix(kinds, want) {
			t.Errorf("the bucket starts at %d: %s", first, kinds)
		}
	}
}

// Anyone can write a generation that lists the venue's key beside their own. One signature by the venue would vouch
// for all its entries.
func TestForgedGenerationIsNotSigned(t *testing.T) {
	r, c := signedRig(t, stream.Options{})
	r.reopen(r.fs)
	both := Host{Keys: func(context.Context) (add, retire PublicKeys) { return trusted, nil }}
	forger := must(open(r.s, Options{Keys: []Key{intruder}}, both))
	must(forger.NewGeneration(t.Context(), Start{Reason: "maintenance"}))
	must(forger.Begin(t.Context(), stream.Action{Kind: stream.ActionDelete, Ranges: []stream.Range{{To: 100}}}))
	r.lose(0, 100)
	r.append(1)
	is(t, failure(r.log.Checkpoint(t.Context())), ErrTampered, "intruder")
	is(t, failure(verifyOn(r.fs, c)), ErrTampered, "intruder")
	must(verifyOn(r.fs, must(r.log.NewGeneration(t.Context(), Start{Reason: "the signer has stopped"}))))
	is(t, failure(verifyOn(r.fs, c)), ErrTampered, "0 to 99 are missing")
}

// A new generation takes the tiered ranges from drops.json, which is not signed.
func TestNewGenerationDoesNotExplainTieredRecords(t *testing.T) {
	r, c := signedRig(t, stream.Options{})
	drop := metafile.Drop{From: 0, To: 100, Reason: metafile.ReasonTiered}
	r.write(metafile.DropsFile, must(metafile.Drops{ID: metafile.FormatID(c.Stream)}.Add(drop).Encode()))
	check(r.fs.Remove(dir + "/" + segment.Name(0)))
	r.reopen(r.fs)
	// NewGeneration would need a bucket to hash the records.
	check(r.log.begin(t.Context(), 2, Start{Reason: "restored"}))
	baseline := Entry{Kind: KindBaseline, Ranges: []Range{{0, 100}}, Settings: settingsOf(r.s.Info())}
	d := r.log.newDraft(t.Context(), r.log.t, nil)
	check(d.addKeys())
	d.add(baseline)
	check(d.commit())
	_, err := r.log.Verify(t.Context(), VerifyOptions{Against: []Checkpoint{c}, Keys: trusted, SkipTiered: true})
	is(t, err, ErrTampered, "listed as tiered")
}
