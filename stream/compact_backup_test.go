package stream

import (
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/backup"
)

// A pass unlinks every file of the backup's snapshot before the first one is copied.
func TestPassDuringBackup(t *testing.T) {
	r, rng := newKeyedRig(t, keyedOptions(t)), rand.New(rand.NewPCG(5, 34))
	r.churn(rng, 100)
	r.compact()
	r.churn(rng, 100)
	noError(t, r.s.awaitSealer())
	engine, dir := backupEngine{fsys: r.s.fsys}, r.s.dir
	pinned, release, err := backup.Pin(engine, dir)
	noError(t, err)
	defer release()
	want, end := readUpdates(t, pinned.(backupSnapshot).snap), pinned.State().End
	r.churn(rng, 100)
	if base := r.compact().Base; base.Horizon < Seq(end) {
		t.Fatalf("the pass ends at %d", base.Horizon)
	}
	o := backup.CopyOptions{Replica: &backup.ReplicaEnd{End: end, Pinned: pinned}}
	_, err = backup.Copy(t.Context(), engine, dir, dir+"-copy", o)
	noError(t, err)
	copied, release, err := backup.Pin(engine, dir+"-copy")
	noError(t, err)
	defer release()
	if got := readUpdates(t, copied.(backupSnapshot).snap); !slices.Equal(got, want) {
		t.Errorf("the copy has %v, want %v", got, want)
	}
}
