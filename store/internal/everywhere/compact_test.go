package everywhere

import (
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/compacttest"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// A keyedLog appends random updates to a compacted stream, and remembers them.
type keyedLog struct {
	*testing.T
	s       *store.Stream
	rng     *rand.Rand
	updates [][2]uint64 // key and value; the value 0 is a tombstone
}

func (l *keyedLog) append(n int) {
	var rows []byte
	for range n {
		u := [2]uint64{l.rng.Uint64N(30), l.rng.Uint64N(6)}
		l.updates = append(l.updates, u)
		rows = binary.LittleEndian.AppendUint64(append(rows, make([]byte, 16)...), u[0])
		rows = binary.LittleEndian.AppendUint64(rows, u[1])
	}
	_, err := l.s.Append(l.Context(), rows)
	compacttest.Check(l, err)
}

func applyUpdate(state map[uint64]uint64, key, value uint64) {
	if state[key] = value; value == 0 {
		delete(state, key)
	}
}

// readInPages reads the stream while passes run between its pages. It returns the state and where it ended.
func (l *keyedLog) readInPages() (state map[uint64]uint64, end stream.Seq, _ error) {
	state = map[uint64]uint64{}
	for cursor := store.Cursor(nil); cursor == nil || cursor.Remaining() > 0; end = cursor[0].End {
		r := store.ScanRequest{Resume: cursor, Limit: 1 + l.rng.Uint64N(20), Checkpoints: true}
		for records, err := range l.s.Scan(l.Context(), r) {
			if err != nil {
				return nil, 0, err
			}
			rows, err := records.AppendRows(nil)
			compacttest.Check(l, err)
			for row := range slices.Chunk(rows, 32) {
				applyUpdate(state, binary.LittleEndian.Uint64(row[16:]), binary.LittleEndian.Uint64(row[24:]))
			}
			cursor = slices.Clone(records.Cursor)
		}
		if l.rng.IntN(3) == 0 {
			l.append(16)
			l.append(1 + l.rng.IntN(16))
			_, err := l.s.Compact(l.Context())
			compacttest.Check(l, err)
		}
	}
	return state, end, nil
}

// A scan in pages gives the state at its end, or ErrCompacted.
func TestScanOvertakenByCompaction(t *testing.T) {
	db, err := connect.Open(context.Background(), t.TempDir(), connect.Options{})
	compacttest.Check(t, err)
	defer func() { compacttest.Check(t, db.Close()) }()
	sch, err := schema.New(0, schema.Field{Name: "k", Kind: schema.U64}, schema.Field{Name: "v", Kind: schema.U64})
	compacttest.Check(t, err)
	for name, lifetime := range map[string]time.Duration{"kept": time.Hour, "expiring": time.Nanosecond} {
		compacttest.Check(t, db.Create(t.Context(), name, store.Config{Schema: sch, Capacity: 8, Durability: stream.Os,
			Compaction: stream.Compaction{Key: "k", Tombstone: "v == 0", TombstoneLifetime: lifetime, Manual: true}}))
		s, err := db.Open(t.Context(), name, store.OpenOptions{Write: true})
		compacttest.Check(t, err)
		l, refused := &keyedLog{T: t, s: s, rng: rand.New(rand.NewPCG(34, 34))}, 0
		l.append(16)
		const scans = 20
		for range scans {
			got, end, err := l.readInPages()
			if errors.Is(err, stream.ErrCompacted) {
				refused++
				continue
			}
			want := map[uint64]uint64{}
			for _, u := range l.updates[:end] {
				applyUpdate(want, u[0], u[1])
			}
			if err != nil || !maps.Equal(got, want) {
				t.Fatalf("%s, up to %d: %v, want %v: %v", name, end, got, want, err)
			}
		}
		if (refused > 0) != (name == "expiring") || refused == scans {
			t.Errorf("%s: %d of %d scans were refused", name, refused, scans)
		}
	}
}
