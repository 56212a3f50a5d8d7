package stream

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
)

// The disk and the hook are slow on the simulated clock, so a wait that omits a kind of work returns before it.
func TestAwaitIdle(t *testing.T) {
	for name, batches := range map[string][]int{"spare journal": {1}, "seals and retention": {4, 4, 4, 1}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var work atomic.Int64
				d := sim.New()
				d.SetHook(func(op sim.Op) error {
					if op.Kind == sim.OpCreate && !strings.Contains(op.Path, ".json") {
						time.Sleep(time.Millisecond)
					}
					work.Add(1)
					return nil
				})
				s := must[*Stream](t)(CreateOn(d.FS(), "/s", Options{
					Schema: stampSchema, Capacity: 4, Durability: Sealed,
					Retention: retention.Policy{KeepRecords: 4},
					OnEvent: func(Event) {
						time.Sleep(20 * time.Millisecond)
						work.Add(1)
					},
				}))
				put(t, s, batches...)
				s.awaitIdle()
				before := work.Load()
				time.Sleep(200 * time.Millisecond)
				if late := work.Load() - before; late != 0 {
					t.Errorf("%d file operations or events came after the wait", late)
				}
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				s.awaitIdle() // a closed stream becomes idle, too
			})
		})
	}
}
