package restore

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/tier"
)

func noProgress(string, int, int, int64) (func(int64), func()) { return func(int64) {}, func() {} }

func TestClusterRecordsRemovalAfterOutage(t *testing.T) {
	t.Parallel()
	s := start(t, t.TempDir(), 1)
	archive := filepath.Join(t.TempDir(), "archive")
	check(os.Mkdir(archive, 0o750))
	place := tier.Settings{URL: "file://" + filepath.ToSlash(archive)}
	must(store.Ensure[order](s.ctx, s.db, "gone", store.Config{}))
	s.setTier("gone", place.String())
	s.upload("gone")

	check(os.Rename(archive, archive+".away"))
	check(s.db.Remove(s.ctx, "gone"))
	check(os.Rename(archive+".away", archive))
	o := Options{Buckets: []tier.Settings{place}, Dest: t.TempDir(), Warn: func(text string) { t.Error(text) }}
	poll.Until(t, "the bucket has the removal", func() bool {
		return must(NewPlan(s.ctx, o)).Steps()[0].Action == Removed
	})
}

func TestSavedKeysAreRestored(t *testing.T) {
	t.Parallel()
	ctx, root, backup, dest := t.Context(), t.TempDir(), t.TempDir(), t.TempDir()
	var orders []order
	for id := range uint64(12) {
		orders = append(orders, order{TS: time.Now().UnixNano(), ID: id + 1, Sym: "ACME"})
	}
	// send appends the orders, and drops all but the last segment.
	send := func(dir string, orders []order) error {
		db := must(local.Open(dir, local.Options{}))
		defer func() { check(db.Close()) }()
		s := must(store.Ensure[order](ctx, db, "orders", store.Config{Capacity: 4}))
		p := must(s.OpenProducer(ctx, "gateway", store.ProducerOptions{Unique: "id", Window: time.Hour}))
		defer func() { _ = p.Close() }() // Append has returned its error
		for batch := range slices.Chunk(orders, 4) {
			if _, err := p.Append(ctx, batch); err != nil {
				return err
			}
		}
		_, err := s.Stream().Retain(ctx, retention.Policy{KeepRecords: 4}, false)
		return err
	}
	check(send(root, orders))
	check(local.Backup(ctx, root, backup, local.BackupOptions{}))

	plan := must(NewPlan(ctx, Options{Backups: []string{backup}, Dest: dest, Warn: func(text string) { t.Error(text) }}))
	if result := must(plan.Run(ctx, noProgress)); len(result.Problems) > 0 {
		t.Fatal(result.Problems)
	}
	if err := send(dest, orders[:4]); !errors.Is(err, store.ErrDuplicate) {
		t.Errorf("the dropped orders were sent again: %v", err)
	}
}
