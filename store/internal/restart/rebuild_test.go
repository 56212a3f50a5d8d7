package restart

import (
	"errors"
	"testing"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestRebuildOfASetWithFirstSeq(t *testing.T) {
	ctx := t.Context()
	for _, location := range []string{t.TempDir(), serve(t, t.TempDir(), stream.OpenOptions{})} {
		db := open(ctx, location, nil)
		config := store.Config{Capacity: 64, Partitions: 2, Key: "value", FirstSeq: 100}
		ticks := must(store.Ensure[tick](ctx, db, "ticks", config))
		must(ticks.Append(ctx, []tick{{1, 1}, {2, 2}, {3, 3}}))
		applied := 0
		check(t, errors.Join(ticks.Rebuild(ctx, func(tick) { applied++ }), db.Close()))
		if applied != 3 {
			t.Errorf("%s: %d records are applied, want 3", location, applied)
		}
	}
}
