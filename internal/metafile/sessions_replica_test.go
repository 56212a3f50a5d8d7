package metafile

import (
	"math/rand/v2"
	"testing"
)

// A history grows, returns to an image, and grows again. Every reader is checked against every state of a node.
func TestReplicaSessionsAgainstModel(t *testing.T) {
	type moment struct {
		sessions Sessions
		end      uint64
	}
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 0))
		var clock int64
		grow := func(m moment) (history []moment) {
			for i := range 1 + r.IntN(100) {
				clock += 1 + r.Int64N(1e9)
				if i == 0 || r.IntN(2) == 0 {
					m.sessions = m.sessions.BeginAt(m.end, clock)
				}
				m.end += 1 + r.Uint64N(9)
				history = append(history, m)
			}
			return history
		}
		old := grow(moment{})
		image := old[r.IntN(len(old))]
		restored := grow(image)
		for _, reader := range old {
			check := func(nodes []moment, want uint64) {
				for _, node := range nodes {
					to, rewound := node.sessions.Rewound(reader.sessions.Newest(reader.end), reader.end)
					if to != want || rewound != (want < reader.end) {
						t.Fatalf("seed %d: a reader at %d gets %d, %v; want %d", seed, reader.end, to, rewound, want)
					}
				}
			}
			check(old, reader.end)
			check(restored, min(reader.end, image.end))
		}
	}
}
