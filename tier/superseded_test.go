package tier

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

func TestSupersededFilesAreBoundedAndDeleted(t *testing.T) {
	longtest.SlowSequential(t) // the bound is a constant
	a := newArchive(t, new(storetest.Memory))
	for i := range supersededMax + 20 { // each root supersedes stream.json
		_, err := a.s.Alter(stream.Change{Retention: &retention.Policy{KeepRecords: uint64(1000 + i)}})
		noError(t, err)
		_, err = a.tr.Upload(t.Context())
		noError(t, err)
	}
	if n := len(a.tr.seen().Dying); n != supersededMax {
		t.Errorf("the root lists %d dying objects, want %d", n, supersededMax)
	}
	before := len(a.keys(filesPrefix))
	_, err := a.tr.Expire(t.Context(), ExpireOptions{Before: math.MinInt64})
	if noError(t, err); len(a.keys(filesPrefix)) != before {
		t.Errorf("%d of %d files are left within the grace period", len(a.keys(filesPrefix)), before)
	}
	_, err = a.tr.Expire(t.Context(), ExpireOptions{Before: math.MinInt64, Grace: -time.Hour})
	if noError(t, err); len(a.keys(filesPrefix)) != len(a.tr.seen().Files) {
		t.Errorf("left: %v, want the root's %d files", a.keys(filesPrefix), len(a.tr.seen().Files))
	}
	noError(t, a.restore(60))
}

// Nothing in the bucket shows that its newest roots are gone, but the stream's drops do.
func TestUploadRefusesAHole(t *testing.T) {
	a := newArchive(t, new(storetest.Memory))
	a.remove(rootKey(5), rootKey(4), hintKey, tailPrefix)
	err := a.upload(a.fresh(), 8)
	if !errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), "[40, 48)") || len(a.keys(rootKey(4))) > 0 {
		t.Fatalf("got %v, and the roots %v", err, a.keys(rootPrefix))
	}
	_, err = a.fresh().Repair(t.Context(), false)
	noError(t, err, a.upload(a.fresh(), 0), a.restore(68))
}

func TestUploadDoesNotStartOverAboveLostRoots(t *testing.T) {
	a := newArchive(t, new(storetest.Memory))
	a.remove(rootPrefix, hintKey)
	err := a.upload(a.fresh(), 8)
	if !errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), "[0, 48)") || len(a.keys(rootPrefix)) > 0 {
		t.Fatalf("got %v, and the roots %v", err, a.keys(rootPrefix))
	}
	_, err = a.fresh().Repair(t.Context(), false)
	noError(t, err, a.upload(a.fresh(), 0), a.restore(68))
}
