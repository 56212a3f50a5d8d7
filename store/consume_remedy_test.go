package store_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

func TestRewindOfAConsumerKeepsItsType(t *testing.T) {
	type tick struct {
		TS int64 `ledger:"ts"`
		N  uint32
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	open := func(root string) (*store.Store, store.Typed[tick]) {
		db, err := local.Open(root, local.Options{})
		check(err)
		ticks, err := store.Ensure[tick](t.Context(), db, "ticks", store.Config{Capacity: 16})
		check(err)
		_, err = ticks.Append(t.Context(), []tick{{TS: 1}})
		check(err)
		return db, ticks
	}

	// The consumer has committed two records, and the copy has only the first.
	live, copied := t.TempDir(), t.TempDir()
	db, ticks := open(live)
	_, err := restoring.Copy(t.Context(), filepath.Join(live, "ticks"), filepath.Join(copied, "ticks"))
	check(err)
	_, err = ticks.Append(t.Context(), []tick{{TS: 2}})
	check(err)
	risk, err := stream.OpenConsumer(filepath.Join(live, "ticks"), "risk")
	check(errors.Join(err, db.Close()))
	check(risk.Commit(2))
	consumers := filepath.Join("ticks", "consumers")
	check(os.CopyFS(filepath.Join(copied, consumers), os.DirFS(filepath.Join(live, consumers))))

	db, ticks = open(copied)
	for _, err := range ticks.Consume(t.Context(), "risk", store.ConsumeOptions{}) {
		_, isBare := err.(*stream.RewoundError) //nolint:errorlint // as programs may do
		if !isBare || !strings.HasSuffix(err.Error(), "consumers DIR/ticks --name risk --position 1") {
			t.Errorf("got %T: %v", err, err)
		}
		break
	}
	check(db.Close())
}
