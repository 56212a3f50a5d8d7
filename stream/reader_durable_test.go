package stream

import (
	"fmt"
	"sync"
	"testing"

	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
)

// At every step of seals, syncs and retention, a power loss keeps what a reader up to Durable shows. The critical
// step is a sealed file that has its name while the directory is not synced yet.
func TestDurableReaderSurvivesPowerLoss(t *testing.T) {
	for _, mode := range modes {
		t.Run(mode.String(), func(t *testing.T) {
			d, s := onSim(t, mode, 4)
			var mu sync.Mutex
			var steps []*sim.Disk
			var ops []sim.Op
			d.SetHook(func(op sim.Op) error {
				if op.Kind.Changes() {
					mu.Lock()
					defer mu.Unlock()
					steps, ops = append(steps, d.Kill()), append(ops, op)
				}
				return nil
			})
			for round := range 4 {
				put(t, s, 1)
				if round%2 == 1 {
					noError(t, s.Sync())
				}
				put(t, s, 3, 2, 5)
				noError(t, s.Seal())
				must[[]retention.Dropped](t)(s.Retain(retention.Policy{KeepRecords: 6}, false))
			}
			noError(t, s.Close())
			d.SetHook(nil)
			for i, step := range steps {
				checkDurableIsKept(t, step, fmt.Sprint("before ", ops[i]))
			}
		})
	}
}

func checkDurableIsKept(t *testing.T, d *sim.Disk, when string) {
	t.Helper()
	r := must[*Reader](t)(OpenReaderOn(d.FS(), "/s"))
	defer r.Close()
	r.o.UpTo = Durable
	snap := must[*Snapshot](t)(r.Snapshot())
	defer snap.Close()
	s := must[*Stream](t)(OpenOn(d.Cut(func(int) int { return 0 }).FS(), "/s", OpenOptions{}))
	defer s.Close()
	if kept := s.Cursors().Published; kept < snap.End() {
		t.Errorf("%s: the reader shows the records below %d, and a power loss keeps those below %d",
			when, snap.End(), kept)
	}
}
