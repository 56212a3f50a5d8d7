package cluster

import (
	"encoding/binary"
	"maps"
	"slices"
	"testing"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
)

// The value 1 is a null, and so no tombstone. A node of release 9 takes it for one, so at its level nothing may expire.
func TestNullIsNoTombstoneAtAnyLevel(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for level, want := range map[uint32][]uint64{state.LevelMeanings: {0, 1, 2}, state.LevelPassNulls: {1}} {
		b := newBenchWith(t, 3, nil, func(o *Options) { o.ElectionTimeout, o.level = steadyTimeout, level })
		b.ok(b.leader().Create(b.ctx, "state", StreamOptions{Schema: orders, Capacity: 16, Compaction: byValue,
			Meanings: &schema.Meanings{Null: map[string]int64{"n": 1}}}))
		c := &churn{bench: b}
		b.append("state", 1, records(0, 10))
		for number := range uint64(10) {
			b.append("state", 2+number, records(3, 10))
			c.compact()
		}
		b.await("identical replicas", func() bool {
			return maps.Equal(c.files(0), c.files(1)) && maps.Equal(c.files(0), c.files(2))
		})
		snap, err := b.leader().Snapshot(b.ctx, "state")
		b.ok(err)
		var kept []uint64
		for rows, err := range snap.BaseRows(0, 3) {
			b.ok(err)
			for row := range slices.Chunk(rows, orders.Width()) {
				kept = append(kept, binary.LittleEndian.Uint64(row[16:]))
			}
		}
		b.ok(snap.Close())
		if !slices.Equal(kept, want) {
			t.Errorf("at level %d, the base has the values %v below 3, want %v", level, kept, want)
		}
	}
}
