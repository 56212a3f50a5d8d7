package stream

import (
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
)

// Whatever window a producer was told, each batch inside it gets its first answer after a power cut, and from the file
// of producers that backups and buckets get.
func TestPromisedWindowIsRemembered(t *testing.T) {
	rng, d, layout := rand.New(rand.NewPCG(1, 2)), sim.New(), small(t)
	s := must[*Stream](t)(CreateOn(d.FS(), "/s", Options{Schema: layout, Capacity: 4 * producer.WideWindow}))
	defer func() { _ = s.Close() }()
	// Batch n has the record n-1.
	send := func(first, count int, again bool) (window int) {
		t.Helper()
		next, o := Seq(first-1), AppendOptions{Producer: chainProducer, Number: uint64(first)}
		counts := slices.Repeat([]uint32{1}, count)
		return must[int](t)(s.appendChain(recs(layout, first, count), counts, &o, func(at Seq, repeated bool) {
			if at != next || repeated != again {
				t.Errorf("batch %d is at %d, repeated: %v", next+1, at, repeated)
			}
			next++
		}))
	}
	sent, window, wasWide := 1, send(1, 1, false), false
	for round := range longtest.Pick(2, 8, 100) {
		for step := range 4 {
			count := window - rng.IntN(100)
			next := send(sent+1, count, false)
			sent += count
			if step == 3 { // the response is lost
				window = count
				break
			}
			window, wasWide = next, wasWide || next == producer.WideWindow
			if step == 1 && round%2 == 1 {
				must[bool](t)(true, s.Seal())
			}
		}
		oldest := sent - window + 1
		file := must[[]byte](t)(s.Info().producers(d.FS()).UpTo(uint64(sent)))
		o := AppendOptions{Producer: chainProducer, Number: uint64(oldest)}
		entry := must[producer.Entry](t)(s.entryOf(o, recs(layout, oldest, 1)))
		if _, again, _, err := must[*producer.Table](t)(producer.Decode(file, s.id)).Check(entry); !again {
			t.Fatalf("a copy has lost batch %d of %d: %v", oldest, sent, err)
		}
		d.Crash()
		_ = s.Close() // of a dead process
		d = d.CutRandom(rng, rng.Float64())
		s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
		window = send(oldest, window, true)
	}
	if !wasWide {
		t.Error("the producer never got a wide window")
	}
}
