package evidence

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// summarized returns a rig whose log has several files, a summary, and frames after that. It also returns the
// checkpoints that added records.
func summarized(t *testing.T) (r *rig, all []Checkpoint) {
	r = newRig(t, stream.Options{Capacity: 500})
	r.enable()
	for i := range 24 {
		r.append(1 + r.random.IntN(500))
		switch i {
		case 5:
			r.alter(addFee)
		case 9:
			must(r.s.Retain(retention.Policy{BeforeSeq: 500}, false))
		case 20:
			r.learn(20)
			for range evidencelog.ChunkSize / (6 * TextMax) { // JSON takes six bytes for each of these characters
				must(r.log.RecordRepair(t.Context(), "", strings.Repeat("<", TextMax)))
			}
			if _, err := r.fs.Stat(r.log.summaryPath()); err == nil {
				t.Error("a log that is mostly audit entries has a summary")
			}
			r.append(1)
			must(r.log.sign(t.Context(), nil))
			check(r.log.writeSummary())
		}
		all = append(all, r.checkpoint())
	}
	if tree := r.log.resume(t.Context(), r.log.t.log); tree.summaryEnd < evidencelog.ChunkSize || tree.summaryEnd == tree.end {
		t.Fatalf("the summary ends at %d, and the log at %d", tree.summaryEnd, tree.end)
	}
	return r, all
}

func TestSignerSavesASummary(t *testing.T) {
	r := newRig(t, stream.Options{Capacity: 500})
	r.enable()
	for range summaryEvery / 600 { // an anchored checkpoint takes more bytes
		r.append(1)
		r.checkpoint()
	}
	if tree := r.log.resume(t.Context(), r.log.t.log); tree.summaryEnd < summaryEvery || tree.last != r.log.t.last {
		t.Errorf("the summary ends at %d, and the log at %d", tree.summaryEnd, r.log.t.end)
	}
}

func TestSummaryGivesTheTreeOfTheLog(t *testing.T) {
	longtest.Slow(t)
	r, all := summarized(t)
	r.reopen(r.fs)
	r.append(3)
	r.checkpoint()
	got, want := r.log.t, must(r.log.load(t.Context(), 1))
	if len(got.frames) >= len(want.frames) {
		t.Fatal("the signer has read the whole log")
	}
	if !reflect.DeepEqual(got.audit, want.audit) || !reflect.DeepEqual(got.keyChanges, want.keyChanges) ||
		!reflect.DeepEqual(got.edges, want.edges) || got.figures() != want.figures() {
		t.Fatal("the trees differ")
	}
	clear(got.cached) // as for old records of a long stream
	for _, c := range all[10:] {
		r.proves(uint64(500+r.random.Int64N(c.Size-500)), c)
		if within := must(got.newestWithin(uint64(c.Size))); within != c {
			t.Errorf("the newest checkpoint within %d records has %d", c.Size, within.Size)
		}
	}
	must(r.s.Retain(retention.Policy{KeepRecords: 1000}, false))
	must(verifyOn(r.fs, all[0], all[len(all)-1]))

	r.o.Keys = []Key{successor, venue}
	old := must(streamdir.Read(r.fs, r.log.summaryPath(), streamdir.SmallMax))
	r.reopen(r.fs)
	must(r.log.sign(t.Context(), nil))
	check(r.log.writeSummary())
	keyless := must(Open(r.s, Options{}))
	must(keyless.readSummary(t.Context(), got.log))
	check(disk.Replace(r.fs, r.log.summaryPath(), disk.Content(old)))
	if _, err := keyless.readSummary(t.Context(), got.log); !errors.Is(err, errSummary) {
		t.Errorf("the summary of a retired key returns %v", err)
	}
}

func TestSummaryIsBoundToItsKeyAndLog(t *testing.T) {
	longtest.Slow(t)
	r, _ := summarized(t)
	log, path := r.log.t.log, r.log.summaryPath()
	keyless := must(Open(r.s, Options{}))
	ignored := func(what, path string, edit func([]byte) []byte) (undo func()) {
		t.Helper()
		must(r.log.readSummary(t.Context(), log))
		must(keyless.readSummary(t.Context(), log))
		good := must(streamdir.Read(r.fs, path, streamdir.SmallMax))
		check(disk.Replace(r.fs, path, disk.Content(edit(slices.Clone(good)))))
		if r.log.resume(t.Context(), log).end != 0 || keyless.resume(t.Context(), log).end != 0 {
			t.Errorf("the summary is used with %s", what)
		}
		return func() { check(disk.Replace(r.fs, path, disk.Content(good))) }
	}
	flip := func(b []byte) []byte {
		b[100] ^= 1
		return b
	}
	cut := func(b []byte) []byte { return b[:10] }
	ignored("a changed byte", path, flip)()
	ignored("its end missing", path, cut)()
	ignored("another key's signature", path, func(b []byte) []byte {
		body := b[ed25519.SignatureSize:]
		return append(must(intruder.Signer.Sign(summaryMessage(body))), body...)
	})()
	ignored("an entry that the log lacks", path, func([]byte) []byte {
		s := must(r.log.t.summarize())
		s.Fingerprint = must(log.Fingerprint(r.log.t.lastEnd))
		s.Entries = append(slices.Clone(s.Entries), []byte(`{"kind":"delete","ranges":[{"from":"0","to":"900"}]}`))
		body := must(json.Marshal(s))
		return append(must(venue.Signer.Sign(summaryMessage(body))), body...)
	})()
	ignored("a shorter log", log.Path(evidencelog.ChunkSize), cut)()
	ignored("a changed recent frame", log.Path(evidencelog.ChunkSize), flip)()
	ignored("a changed old frame", log.Path(0), flip)
	r.reopen(r.fs)
	if _, err := r.log.Checkpoint(t.Context()); !errors.Is(err, stream.ErrCorrupt) {
		t.Errorf("signing with a corrupt log returns %v", err)
	}
}

func TestRecheckStopsSkippingAtADifference(t *testing.T) {
	const span = 1 << cachedLevel
	r := newRig(t, stream.Options{Capacity: span})
	r.append(2*span + 5)
	r.enable()
	tree := must(r.log.load(t.Context(), 1))
	check(r.log.withRecords(t.Context(), tree, func(records *records) error {
		if from := tree.skipMatching(records, 7, 0); from != 2*span {
			t.Errorf("equal records are skipped up to %d", from)
		}
		tree.cached[node{cachedLevel, 1}] = Hash{1}
		if from := tree.skipMatching(records, 7, 0); from != span {
			t.Errorf("different records are skipped up to %d", from)
		}
		return nil
	}))
}
