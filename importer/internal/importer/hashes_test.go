package importer

import (
	"fmt"
	"hash/maphash"
	"math/rand/v2"
	"testing"
)

func TestSeenAgainstMap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for name, time := range map[string]func(i int64) int64{
		"rising": func(i int64) int64 { return i / 5 }, "falling": func(i int64) int64 { return -i / 5 },
		"bursts": func(i int64) int64 { return i / 700 }, "jitter": func(i int64) int64 { return i/5 - r.Int64N(3) },
		"twice": func(i int64) int64 { return i % 15000 },
	} {
		s, model := seen{seed: maphash.MakeSeed(), size: seenRecords}, map[string]bool{}
		for i := range int64(30000) {
			ts := time(i)
			record := fmt.Sprint(ts, r.IntN(4))
			if got := s.add(ts, []byte(record)); got != model[record] {
				t.Fatalf("%s: record %d: %t", name, i, got)
			}
			model[record] = true
		}
	}
}
