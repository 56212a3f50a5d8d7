package replay

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// TestAgainstModel mixes new inputs, failed runs, retention and corrupt snapshots.
func TestAgainstModel(t *testing.T) {
	stopped := errors.New("stopped")
	for seed := range longtest.Short[uint64](3, 12) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			w := newWorld(t, store.Config{FirstSeq: stream.Seq(seed % 2 * 1000)},
				store.Config{Durability: stream.Durability(seed % 3), FirstSeq: stream.Seq(seed / 6 * 77)})
			w.random = rand.New(rand.NewPCG(seed, 0))
			for range 12 {
				w.addRandom(w.random.IntN(40))
				o := w.options()
				o.Every = 1 + w.random.IntN(30)
				steps := w.random.IntN(4)
				o.OnStep = func(Progress) error {
					if steps--; steps < 0 {
						return stopped
					}
					return nil
				}
				if _, err := w.run(o); err != nil && !errors.Is(err, stopped) {
					t.Fatal(err)
				}
				dropAll(t.Context(), w.in.Stream())
				if w.random.IntN(4) == 0 {
					dropAll(t.Context(), w.out.Stream())
				}
				if files := w.snapshots(); len(files) > 0 && w.random.IntN(3) == 0 {
					check(os.Truncate(files[len(files)-1], 50))
				}
				w.finish(w.options())
				if files := w.snapshots(); len(files) > 2 {
					t.Fatalf("kept %v", files)
				}
			}
			if again := w.finish(w.options()); again.applied != 0 {
				t.Fatalf("%d inputs were applied after a clean end", again.applied)
			}
		})
	}
}
