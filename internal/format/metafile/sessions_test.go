package metafile

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// A volume is a naive model of a stream's directory: the list, and which writer wrote each record.
type volume struct {
	sessions Sessions
	records  []uint32
}

func (v volume) snapshot() volume { return volume{v.sessions, slices.Clone(v.records)} }

func commonPrefix(a, b []uint32) uint64 {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return uint64(n)
}

// TestSessionsAgainstRollbacks rolls a volume back and forth between snapshots, also ones taken during a session.
// No reader continues beyond a record that was replaced, and without a rollback no reader is rewound.
func TestSessionsAgainstRollbacks(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	exact := 0
	for run := range 400 {
		rollbacks := run%4 != 0
		var now volume
		var snapshots []volume
		for range 1 + rng.IntN(8) {
			if rollbacks && len(snapshots) > 0 && rng.IntN(3) == 0 {
				now = snapshots[rng.IntN(len(snapshots))].snapshot()
			}
			writer := rng.Uint32()
			now.sessions = now.sessions.Begin(uint64(len(now.records)), writer)
			snapshots = append(snapshots, now.snapshot())
			for range rng.IntN(4) {
				now.records = append(now.records, writer)
				snapshots = append(snapshots, now.snapshot())
			}
		}
		now.sessions = now.sessions.Begin(uint64(len(now.records)), rng.Uint32())
		for _, seen := range snapshots {
			end := uint64(len(seen.records))
			next := rng.Uint64N(end + 1)
			to, rewound := now.sessions.Rewound(seen.sessions.Newest(end), next)
			if !rewound {
				to = next
			}
			same := commonPrefix(seen.records, now.records)
			if to > same || rewound && !rollbacks {
				t.Fatalf("run %d: a reader at %d of %v continues at %d of %v", run, next, seen, to, now)
			}
			if rewound && to == same && to > 0 {
				exact++
			}
		}
	}
	if exact == 0 {
		t.Error("no reader was told exactly where the histories diverge")
	}
}

func TestSessionsAreBounded(t *testing.T) {
	first := Sessions{}.Begin(0, 1)
	s := first
	for i := range uint64(SessionsMax + 10) {
		s = s.Begin(10+i, uint32(2*i))
	}
	if len(s) != SessionsMax {
		t.Fatalf("%d sessions are kept, want %d", len(s), SessionsMax)
	}
	if _, rewound := s.Rewound(first[0].ID, 10); rewound {
		t.Error("the reader of a forgotten session was rewound")
	}
	id := [16]byte{1}
	page := make([]byte, CursorSize)
	Cursors{ID: id}.Put(page)
	copy(page[SessionsAt:], s.Encode())
	if got, ok := DecodeSessions(page, id); !ok || !slices.Equal(got, s) {
		t.Errorf("read back %d sessions, %v", len(got), ok)
	}
	for at := SessionsAt; at < SessionsAt+sessionsHead+SessionsMax*sessionBytes; at++ {
		page[at] ^= 4
		if got, _ := DecodeSessions(page, id); got != nil {
			t.Fatalf("a changed byte at %d gives %d sessions", at, len(got))
		}
		page[at] ^= 4
	}
}
