package stream

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// A pass unlinks every file of the backup's snapshot before the first one is copied.
func TestPassDuringBackup(t *testing.T) {
	r, rng := newKeyedRig(t, keyedOptions(t)), rand.New(rand.NewPCG(5, 34))
	r.churn(rng, 100)
	r.compact()
	r.churn(rng, 100)
	noError(t, r.s.awaitSealer())
	fsys, dir := r.s.fsys, r.s.dir
	pinned, release, err := internalAPI{}.PinReplica(fsys, dir)
	noError(t, err)
	defer release()
	want := readUpdates(t, pinned)
	r.churn(rng, 100)
	if base := r.compact().Base; base.Horizon < pinned.End() {
		t.Fatalf("the pass ends at %d", base.Horizon)
	}
	_, err = backupReplica(t.Context(), fsys, dir, dir+"-copy", uint64(pinned.End()), nil, nil, pinned, BackupOptions{})
	noError(t, err)
	copied, release, err := internalAPI{}.PinReplica(fsys, dir+"-copy")
	noError(t, err)
	defer release()
	if got := readUpdates(t, copied); !slices.Equal(got, want) {
		t.Errorf("the copy has %v, want %v", got, want)
	}
}
