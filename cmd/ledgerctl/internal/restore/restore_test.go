package restore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/host/dirbackup"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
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

func TestStreamsThatAnInterruptedBackupMissedAreNamed(t *testing.T) {
	t.Parallel()
	s := start(t, t.TempDir(), 0)
	must(store.Ensure[order](s.ctx, s.db, "first", store.Config{}))
	must(store.Ensure[order](s.ctx, s.db, "second", store.Config{}))
	backup := filepath.Join(t.TempDir(), "backup")
	ctx, interrupt := context.WithCancel(s.ctx)
	defer interrupt()
	copyOne := func(name string, _ stream.BackupOptions, _ bool) error {
		defer interrupt()
		if ctx.Err() != nil {
			return ctx.Err()
		}
		_, err := stream.Backup(ctx, filepath.Join(s.root, name), filepath.Join(backup, name))
		return err
	}
	warn := func(text string) { t.Error(text) }
	err := dirbackup.Backup{Dir: s.root, Dest: backup, Copy: copyOne, Note: warn}.Run(ctx)
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("the backup: %v", err)
	}
	problems := must(NewPlan(s.ctx, Options{Backups: []string{backup}, Dest: t.TempDir(), Warn: warn})).Problems()
	if len(problems) != 1 || !strings.HasPrefix(problems[0].Error(), "second is not restored") {
		t.Errorf("the problems: %v", problems)
	}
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
