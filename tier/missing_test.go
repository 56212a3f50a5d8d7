package tier

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

func newDirArchive(t *testing.T) *archive {
	b, err := bucket.Open("file://"+filepath.ToSlash(t.TempDir()), bucket.Options{})
	noError(t, err)
	return newArchive(t, b)
}

var firstPiece = fmt.Sprintf("tail/%020d-%020d", 1, 56)

// TestMissingObjects removes each kind of object, and checks verification, reads, a restore and a repair.
func TestMissingObjects(t *testing.T) {
	tiered := []int{0, 8, 16, 24, 32, 40}
	for name, c := range map[string]struct {
		remove           []string
		problem, warning string
		unreadable       []int
		restored, healed bool
	}{
		"newest root": {remove: []string{rootKey(5)}, problem: "newest manifest is missing", healed: true},
		"two newest roots": {remove: []string{rootKey(5), rootKey(4)}, problem: "[40, 48)",
			unreadable: []int{40}, healed: true},
		"root and hint": {remove: []string{rootKey(5), hintKey}, problem: "appears to be missing", healed: true},
		"all roots":     {remove: []string{rootPrefix}, problem: "[0, 48)", unreadable: tiered, healed: true},
		"roots and hint": {remove: []string{rootPrefix, hintKey}, problem: "no manifest",
			unreadable: tiered, healed: true},
		"all bookkeeping": {remove: []string{rootPrefix, hintKey, catalogPrefix}, problem: "no manifest",
			unreadable: tiered, healed: true},
		"first root": {remove: []string{rootKey(1)}, warning: "manifests 1 to 1", restored: true, healed: true},
		"older root, hint": {remove: []string{rootKey(3), hintKey}, warning: "manifests 3 to 3",
			restored: true, healed: true},
		"hint":    {remove: []string{hintKey}, warning: hintKey, restored: true, healed: true},
		"catalog": {remove: []string{catalogPrefix}, warning: catalogPrefix, restored: true, healed: true},
		"part": {remove: []string{"parts/"}, problem: "[0, 32)", unreadable: tiered[:4],
			restored: true, healed: true},
		"dropped segment": {remove: []string{segmentAt(8)}, problem: "[8, 16)", unreadable: []int{8}},
		"local segment":   {remove: []string{segmentAt(48)}, problem: "[48, 56)", healed: true},
		"small files":     {remove: []string{"files/"}, problem: "files/", healed: true},
		"tail piece":      {remove: []string{firstPiece}, problem: "[56, 58)"},
		"table":           {remove: []string{"parquet/"}, problem: "parquet/", restored: true},
	} {
		t.Run(name, func(t *testing.T) {
			longtest.OneIn(t, 8)
			t.Parallel()
			a := newDirArchive(t)
			a.remove(c.remove...)
			r := a.verify()
			if c.problem != "" && !mentions(r.Problems, c.problem) || len(r.Orphans) > 0 ||
				c.warning != "" && (len(r.Problems) > 0 || !mentions(r.Warnings, c.warning)) {
				t.Errorf("verify: %+v", r)
			}
			if got := a.unreadable(); !slices.Equal(got, c.unreadable) {
				t.Errorf("unreadable: %v, want %v", got, c.unreadable)
			}
			a.log.Reset()
			if err := a.restore(60); c.restored && (err != nil || a.log.Len() == 0) ||
				!c.restored && !errors.Is(err, ErrCorrupt) {
				t.Errorf("restore: %v, with warnings %q", err, &a.log)
			}
			before := a.keys("")
			dry, err := a.fresh().Repair(t.Context(), true)
			if err != nil || !slices.Equal(before, a.keys("")) {
				t.Errorf("a dry run changed the bucket, or failed: %v", err)
			}
			if did, err := a.fresh().Repair(t.Context(), false); err != nil || fmt.Sprint(did) != fmt.Sprint(dry) {
				t.Errorf("repair: %+v, %v; the dry run said %+v", did, err, dry)
			}
			if r := a.verify(); (len(r.Problems) == 0) != c.healed {
				t.Fatalf("after the repair: %+v", r)
			}
			if c.healed {
				noError(t, a.upload(a.fresh(), 4), a.restore(64))
			}
		})
	}
}

// TestLostRootStopsWriters: no process commits the number of a removed root again, whichever root it has cached.
func TestLostRootStopsWriters(t *testing.T) {
	a := newDirArchive(t)
	behind := a.fresh()
	noError(t, a.upload(behind, 0), a.upload(a.tr, 8))
	a.remove(rootKey(7))
	for name, tr := range map[string]*Tier{"cached": behind, "new": a.fresh()} {
		if err := a.upload(tr, 8); !errors.Is(err, ErrCorrupt) || len(a.keys(rootKey(7))) > 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := a.fresh().Status(t.Context()); !errors.Is(err, ErrCorrupt) {
		t.Errorf("status: %v", err)
	}
	noError(t, a.s.Close())
	if _, err := a.fresh().Heal(t.Context(), false); !errors.Is(err, ErrCorrupt) {
		t.Errorf("heal: %v", err)
	}
}

// punchHole commits a root without the records [from, to), as release a7945b9 did after a lost root.
func (a *archive) punchHole(from, to uint64) {
	noError(a.t, a.upload(a.tr, 0)) // its drops.json names the records as tiered
	v, err := a.tr.survey(a.t.Context())
	noError(a.t, err)
	next := v.root.clone()
	next.Number, next.Parts, next.Tables = next.Number+1, nil, nil
	next.Entries = slices.DeleteFunc(v.entries, func(e manifestEntry) bool { return e.First >= from && e.First < to })
	noError(a.t, a.tr.store.commit(a.t.Context(), next))
}

// TestHole: a hole is damage and never an expiry, and its unlisted segments restore and repair it.
func TestHole(t *testing.T) {
	for _, from := range []int{0, 32} {
		a := newDirArchive(t)
		a.punchHole(uint64(from), uint64(from+16))
		r := a.verify()
		if len(r.Problems) != 1 || r.Problems[0].From != uint64(from) || r.Problems[0].To != uint64(from+16) ||
			len(r.Orphans) > 0 {
			t.Errorf("verify: %+v", r)
		}
		if got := a.unreadable(); !slices.Equal(got, []int{from, from + 8}) {
			t.Errorf("unreadable: %v", got)
		}
		noError(t, a.restore(60))
		did, err := a.fresh().Repair(t.Context(), false)
		want := []stream.Range{{From: stream.Seq(from), To: stream.Seq(from + 16)}}
		if err != nil || !slices.Equal(did.Relisted, want) || len(a.verify().Problems)+len(a.unreadable()) > 0 {
			t.Errorf("repair: %+v, %v", did, err)
		}
	}
}

// TestSalvage: records that are gone fail a restore, and a salvage records them as lost.
func TestSalvage(t *testing.T) {
	m := new(storetest.Memory)
	a := newArchive(t, m)
	a.punchHole(32, 48)
	key := a.keys(segmentAt(40))[0]
	rotten := slices.Clone(m.Objects()[key])
	rotten[len(rotten)/2]++
	m.Set(key, rotten)
	noError(t, a.upload(a.fresh(), 8))
	a.remove(segmentAt(8), rootKey(8))
	if err := a.restore(68); !errors.Is(err, ErrCorrupt) {
		t.Errorf("restore: %v", err)
	}
	dest := filepath.Join(t.TempDir(), "salvaged")
	if r, err := Salvage(t.Context(), m, a.tr.id(), dest, Options{}); err != nil || !r.Damaged || r.End != 68 {
		t.Fatalf("%+v, %v", r, err)
	}
	s, err := stream.Open(dest, stream.OpenOptions{})
	noError(t, err)
	defer s.Close()
	snap, err := s.Snapshot()
	noError(t, err)
	defer snap.Close()
	for seq := range stream.Seq(68) {
		_, err := snap.Get(nil, seq)
		if lost := seq/8 == 1 || seq/8 == 5; lost != (err != nil) ||
			lost && !strings.Contains(err.Error(), reasonMissing) {
			t.Errorf("record %d: %v", seq, err)
		}
	}
}

// TestOrphans: the segment of an interrupted upload is no orphan, with or without a local copy.
func TestOrphans(t *testing.T) {
	m := new(storetest.Memory)
	a := newArchive(t, m)
	m.Decide = func(_ int, op, key string) storetest.Fate {
		if op == "put" && strings.Contains(key, rootPrefix) {
			return storetest.Lost
		}
		return storetest.Fine
	}
	if err := a.upload(openTier(t, a.tr.dir, m, Options{Patience: -1}), 4); !errors.Is(err, storetest.ErrCut) {
		t.Fatal(err)
	}
	m.Decide = nil
	listed := func(r VerifyReport) bool {
		return slices.ContainsFunc(r.Orphans, func(o bucket.Object) bool {
			return strings.Contains(o.Key, segmentAt(56))
		})
	}
	if r := a.verify(); len(r.Problems) > 0 || listed(r) || !mentions(r.Warnings, "not committed yet") {
		t.Errorf("beside the local copy: %+v", r)
	}
	dest := filepath.Join(t.TempDir(), "restored")
	_, err := Restore(t.Context(), m, a.tr.id(), dest, a.options())
	noError(t, err)
	r, err := openTier(t, dest, m, Options{}).Verify(t.Context(), VerifyOptions{Orphans: true})
	if err != nil || listed(r) || !mentions(r.Warnings, "only copy") || !strings.Contains(a.log.String(), "[60, 64)") {
		t.Errorf("after the machine is lost: %+v, %v, %s", r, err, &a.log)
	}
}

// TestRolledBackBucket: only the stream's directory shows that a consistent bucket has lost its newest state.
func TestRolledBackBucket(t *testing.T) {
	m := new(storetest.Memory)
	a := newArchive(t, m)
	old := m.Objects()
	noError(t, a.upload(a.tr, 12))
	_, err := a.s.Retain(retention.Policy{KeepRecords: 8}, false)
	noError(t, err)
	for key := range m.Objects() {
		m.Set(key, old[key])
	}
	if r := a.verify(); !mentions(r.Problems, "[56, 64)") || !mentions(r.Problems, "[64, 72)") {
		t.Errorf("%+v", r)
	}
}

// TestFirstRetryIsLogged: a failure is logged before the retries have ended, and not once for each.
func TestFirstRetryIsLogged(t *testing.T) {
	m := new(storetest.Memory)
	a := newArchive(t, m)
	failures := 0
	m.Decide = func(int, string, string) storetest.Fate {
		if failures++; failures == 2 && !strings.Contains(a.log.String(), storetest.ErrCut.Error()) {
			t.Error("the first failure was not logged before its retry")
		}
		if failures <= 3 {
			return storetest.Lost
		}
		return storetest.Fine
	}
	if _, err := a.fresh().Status(t.Context()); err != nil || strings.Count(a.log.String(), "\n") > 2 {
		t.Errorf("%v, %s", err, &a.log)
	}
}
