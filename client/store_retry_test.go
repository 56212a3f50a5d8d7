package client

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestQueryWithTooManyGroupsRunsOnClient(t *testing.T) {
	longtest.Slow(t)
	const groups = 100_001
	f := newFixture(t, 2)
	f.fill(0, groups)
	args := report.Args{"select": "count", "by": "taker"}
	if answered := must(f.direct.Query(f.ctx, "query", args)); len(answered.Rows) != groups {
		t.Errorf("the server has answered with %d rows, want %d", len(answered.Rows), groups)
	}
	for level := range 28 { // each takes its own column of exact values, which together exceed 128 MiB
		args["select"] += fmt.Sprintf(", quantile(px,0.%02d)", level+1)
	}
	wantError(t, failure(f.direct.Query(f.ctx, "query", args)), query.ErrMemory)
	got := must(f.Query(f.ctx, "query", args))
	args["where"] = "taker >= 99990"
	last := must(f.direct.Query(f.ctx, "query", args))
	if len(got.Rows) != groups || !reflect.DeepEqual(got.Rows[99990:], last.Rows) {
		t.Errorf("got %d rows, want %d that end with %v", len(got.Rows), groups, last.Rows)
	}
	if len(f.notes) == 0 || !strings.Contains(f.notes[0], "memory budget") {
		t.Errorf("notes: %q", f.notes)
	}
}

// loseResponse breaks the connection when the next response arrives.
func (f *fixture) loseResponse() { f.lose.Store(true) }

func TestRetryAfterGrowth(t *testing.T) {
	f := newFixture(t, 1)
	part := must(f.Partition(0))
	must(part.Append(f.ctx, rows(f.Schema(), 0, 1)))
	wantError(t, f.direct.Grow(f.ctx, 2), nil)
	moved, route := rows(f.Schema(), 1, 1), must(f.direct.Router())
	taker, _ := f.Schema().Index("taker")
	for key := uint64(0); key < 100 && route(moved) == 0; key++ {
		wantError(t, f.Schema().PutUint(moved, taker, key), nil)
	}
	for _, o := range []stream.AppendOptions{{}, {Producer: stream.ProducerID{1}, Number: 1}} {
		f.loseResponse()
		_, err := part.AppendWith(f.ctx, moved, o)
		if !errors.Is(err, partition.ErrKey) || errors.Is(err, ErrFateUnknown) {
			t.Errorf("batch number %d: got %v, want a definite refusal", o.Number, err)
		}
	}
	forgotten := stream.AppendOptions{Producer: stream.ProducerID{2}, Number: 5}
	wantError(t, failure(part.AppendWith(f.ctx, moved, forgotten)), stream.ErrProducerUnknown)
}

func TestRetriedChangeHasUnknownOutcome(t *testing.T) {
	f := newFixture(t, 1)
	for i, change := range []func() error{
		func() error { return f.db.Create(f.ctx, "new", store.Config{Schema: f.Schema(), Capacity: 256}) },
		func() error { return f.db.Remove(f.ctx, "new") },
	} {
		f.loseResponse()
		wantError(t, change(), ErrFateUnknown)
		if err := change(); err == nil || errors.Is(err, ErrFateUnknown) {
			t.Errorf("change %d: got %v, want a definite refusal", i, err)
		}
	}
}

func TestRetriedGrowthSucceeds(t *testing.T) {
	f := newFixture(t, 1)
	f.loseResponse()
	wantError(t, f.Grow(f.ctx, 3), nil)
	wantError(t, f.Grow(f.ctx, 3), nil)
	wantError(t, f.Grow(f.ctx, 2), stream.ErrOption)
	if f.Partitions() != 3 {
		t.Errorf("%d partitions, want 3", f.Partitions())
	}
}

func TestCorruptSetIsListed(t *testing.T) {
	f := newFixture(t, 1)
	wantError(t, os.WriteFile(filepath.Join(f.host.root, "s", partition.SettingsFile), []byte("x"), 0o600), nil)
	if names := must(f.db.List(f.ctx)); !slices.Equal(names, []string{"s"}) {
		t.Errorf("got %q, want the set", names)
	}
	wantError(t, failure(f.db.Open(f.ctx, "s", store.OpenOptions{})), stream.ErrCorrupt)
}
