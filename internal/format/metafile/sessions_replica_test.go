package metafile

import (
	"math/rand/v2"
	"slices"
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

func TestReplicaSessionsAreEmptyForRelease7(t *testing.T) {
	id, page := [16]byte{1}, make([]byte, CursorSize)
	Cursors{ID: id}.Put(page)
	var s Sessions
	for i := range uint64(SessionsMax) { // the longest list that a page can claim to have
		s = append(s, SessionStart{ID: 2 * (i + 1), From: i})
		copy(page[SessionsAt:], s.Encode())
		if head := page[SessionsAt:][:sessionsHead]; slices.Max(head) != 0 {
			t.Fatalf("release 7 reads the head %x", head)
		}
		if got, ok := DecodeSessions(page, id); !ok || !slices.Equal(got, s) {
			t.Fatalf("read back %d of %d sessions, %v", len(got), len(s), ok)
		}
	}
}
