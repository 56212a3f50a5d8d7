package metafile

import (
	"math/rand/v2"
	"reflect"
	"testing"
	"time"
)

// TestRewoundAgainstHistories: whoever read up to some number in some lineage hears of
// the first number that was given to another record since, or of one below it.
func TestRewoundAgainstHistories(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	told := 0
	for range 300 {
		// records[i] is which lineage record i is of, as a stream goes on and loses its end.
		var d Drops
		type place struct {
			lineage uint64
			seen    []uint64
		}
		var records []uint64
		var readers []place
		for step := range 1 + rng.IntN(8) {
			if step > 0 {
				records = records[:rng.IntN(len(records)+1)]
				d = d.Begin(Lineage{ID: uint64(step), From: uint64(len(records))})
			}
			for range rng.IntN(6) {
				records = append(records, Current(d.Lineages))
			}
			readers = append(readers, place{Current(d.Lineages), append([]uint64(nil), records...)})
		}
		for _, r := range readers {
			same := 0
			for same < min(len(r.seen), len(records)) && r.seen[same] == records[same] {
				same++
			}
			next := uint64(len(r.seen))
			to, rewound := Rewound(d.Lineages, r.lineage, next)
			if !rewound {
				to = next
			} else {
				told++
			}
			// Beyond the stream's end nothing was given again yet, but may be.
			if to > uint64(same) {
				t.Fatalf("%+v: a reader in %d that saw %v goes on at %d of %v", d.Lineages,
					r.lineage, r.seen, to, records)
			}
			if same == len(r.seen) && rewound && r.lineage == Current(d.Lineages) {
				t.Fatalf("%+v: a reader in the newest lineage was rewound to %d", d.Lineages, to)
			}
		}
	}
	if told == 0 {
		t.Error("nobody was rewound: the test shows nothing")
	}
	if to, ok := Rewound(nil, 7, 5); !ok || to != 0 {
		t.Errorf("a lineage that nobody knows: %d, %v; want all to be read again", to, ok)
	}
}

// TestLineagesAreBounded: the oldest are forgotten, but not the numbers at which they
// began.
func TestLineagesAreBounded(t *testing.T) {
	d := Drops{ID: FormatID([16]byte{1})}
	for i := range uint64(LineagesMax + 10) {
		d = d.Begin(Lineage{ID: i + 1, From: 100 + i, At: time.Unix(int64(i), 0).UTC()})
	}
	if n := len(d.Lineages); n != LineagesMax {
		t.Errorf("%d lineages are kept, want %d", n, LineagesMax)
	}
	if to, ok := Rewound(d.Lineages, 0, 1000); !ok || to != 100 {
		t.Errorf("a reader of the first lineage: %d, %v; want 100", to, ok)
	}
	b, err := d.Encode()
	if err != nil {
		t.Fatal(err)
	}
	got, err := DecodeDrops(DropsFile, b)
	if err != nil || !reflect.DeepEqual(got.Lineages, d.Lineages) {
		t.Errorf("the lineages read back differ: %v", err)
	}
}

// TestSession: what a session leaves in the cursors page reads back, and leaves the rest.
func TestSession(t *testing.T) {
	b := make([]byte, CursorSize)
	want := Session{Boot: [16]byte{1, 2, 3}, Origin: 4, Lineage: 5}
	want.Put(b)
	if got := DecodeSession(b); got != want {
		t.Errorf("read back %+v, want %+v", got, want)
	}
	if Published(b) != 0 || Changes(b) != 0 {
		t.Error("the session covers other fields")
	}
}
