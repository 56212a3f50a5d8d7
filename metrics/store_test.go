package metrics

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

type order struct {
	TS      int64
	Account uint32
}

// A store's writers have the same metrics as a stream that was added by itself, from their first append to Close.
func TestAddStore(t *testing.T) {
	db, err := local.Open(t.TempDir(), local.Options{})
	if err != nil {
		t.Fatal(err)
	}
	write := func(name string, c store.Config) {
		orders, err := store.Ensure[order](t.Context(), db, name, c)
		for i := 0; err == nil && i < 3; i++ {
			_, err = orders.Append(t.Context(), []order{{TS: 1}})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	c, alone := NewCollector(), NewCollector()
	write("before", store.Config{Capacity: 64})
	if err := errors.Join(c.AddStore(db), c.AddStore(db)); err != nil {
		t.Fatal(err)
	}
	write("before", store.Config{Capacity: 64})
	got := gather(t, c)
	if got["ledger_appends_total"] != 6 || got["ledger_sync_duration_seconds"] < 3 {
		t.Errorf("after 6 appends, 3 of them observed: %v", got)
	}
	alone.Add("before", db.Backend().(directory).Writers()["before"])
	for name := range gather(t, alone) {
		if _, ok := got[name]; !ok {
			t.Errorf("no %s", name)
		}
	}
	write("set", store.Config{Capacity: 64, Partitions: 2, Key: "account"})
	names := slices.Sorted(maps.Keys(db.Backend().(directory).Writers()))
	if n := testutil.CollectAndCount(c, "ledger_poisoned"); n != 3 || strings.Join(names, " ") != "before set@0 set@1" {
		t.Errorf("%d series of ledger_poisoned, for %q", n, names)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	for name := range gather(t, c) {
		if strings.HasPrefix(name, "ledger_up") {
			t.Errorf("%s after Close", name)
		}
	}
}

func TestAddStoreRefusesServer(t *testing.T) {
	remote := store.New(struct{ store.Backend }{})
	if err := NewCollector().AddStore(remote); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("got %v", err)
	}
}
