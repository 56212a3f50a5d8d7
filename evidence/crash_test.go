package evidence

import (
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/internal/testkit/streamtest"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// A crash is a killed disk, and the checkpoints that anyone could have seen by then.
type crash struct {
	disk      *sim.Disk
	published []Checkpoint
}

// crashesOf runs a stream's life and kills it before every operation that changes the disk.
func crashesOf(t *testing.T, o stream.Options) (crashes []crash) {
	r := newRig(t, o)
	var mu sync.Mutex
	var published []Checkpoint
	publish := func() {
		c := must(r.log.Latest(t.Context()))
		mu.Lock()
		defer mu.Unlock()
		published = append(published, c)
	}
	r.learn(2)
	r.append(30)
	r.disk.SetHook(func(op sim.Op) error {
		if slices.Contains([]sim.Kind{sim.OpSync, sim.OpDataSync, sim.OpSyncDir, sim.OpRename, sim.OpRemove}, op.Kind) {
			mu.Lock()
			defer mu.Unlock()
			crashes = append(crashes, crash{r.disk.Kill(), published})
		}
		return nil
	})
	r.enable()
	for _, step := range []func(){
		func() { must(r.log.sign(t.Context(), nil)) }, // without a sync: some records are not durable
		func() { r.learn(1); r.checkpoint() },
		func() { must(r.s.Retain(retention.Policy{KeepRecords: 60}, false)) },
		func() { r.alter(addFee) },
		func() { r.o.Keys = []Key{successor, venue}; r.reopen(r.fs); r.checkpoint() },
	} {
		r.append(20 + r.random.IntN(40))
		step()
		publish()
	}
	check(r.s.Close())
	r.disk.SetHook(nil)
	return crashes
}

// After any crash, verification raises no alarm, signing continues, and no checkpoint is contradicted.
func TestRecoveryKeepsCheckpoints(t *testing.T) {
	longtest.Slow(t)
	var crashes []crash
	for _, o := range []stream.Options{{}, {Durability: stream.Sealed}, {Durability: stream.Os, SyncEvery: time.Hour}} {
		o.Capacity = 50
		crashes = append(crashes, crashesOf(t, o)...)
	}
	random := rand.New(rand.NewPCG(35, 35))
	random.Shuffle(len(crashes), func(i, k int) { crashes[i], crashes[k] = crashes[k], crashes[i] })
	for i := range longtest.Pick(12, 200, 10_000) {
		c := crashes[i%len(crashes)]
		image := c.disk.CutRandom(random, []float64{0, 0.5, 0.9, 1}[random.IntN(4)])
		r := &rig{TB: t, random: random, rows: map[uint64][]byte{}, fs: image.FS(), o: Options{Keys: []Key{venue}}}
		if len(c.published) > 0 { // the rotation may have happened
			r.o.Keys = []Key{successor, venue}
		}
		r.s = must(streamtest.Open(r.fs, dir, stream.OpenOptions{Evidence: r.attach}))
		r.s = must(r.s.WithSchema(r.s.Schema()))
		against := c.published[:min(4, len(c.published))] // those of the first key
		if r.s.Info().Evidence {
			if _, err := verifyOn(r.fs, against...); err != nil {
				t.Fatalf("image %d: %v", i, err)
			}
		}
		r.append(10) // other records than those that were lost
		r.enable()
		last := r.checkpoint()
		for _, old := range c.published {
			must(r.log.ProveConsistency(t.Context(), old, last))
		}
		if report, err := verifyOn(r.fs, against...); err != nil || report.Unsigned > 0 || len(r.log.t.audit.open) > 0 {
			t.Fatalf("image %d after recovery: %v; %+v; %s", i, err, report, r.kinds())
		}
		r.outcomesAreTrue(i)
		check(r.s.Close())
	}
}

func (r *rig) outcomesAreTrue(image int) {
	entries := must(r.log.Entries(r.Context(), 0, 1000))
	for _, e := range entries {
		intent, happened := entries[e.Intent], r.s.Info().History != nil
		if intent.Kind == KindDelete {
			happened = uint64(must(r.s.Stats()).FirstSeq) >= intent.Ranges[0].To
		}
		if e.Intent > 0 && (e.Kind == KindCompleted) != happened {
			r.Fatalf("image %d: %s was logged as %s", image, intent.Kind, e.Kind)
		}
	}
}
