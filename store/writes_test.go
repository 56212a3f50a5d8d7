package store_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

func openEmpty(t *testing.T) *store.Store {
	db, err := local.Open(t.TempDir(), local.Options{OnNote: func(string) {}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

func TestTextWithTheRoleTimeGivesItsTimeOrIsRefused(t *testing.T) {
	type execution struct {
		When string `ledger:"exec_time,char40,role=time"`
	}
	type stamp struct{ TS time.Time }
	ctx := t.Context()
	executions := must(store.Ensure[execution](ctx, openEmpty(t), "executions", store.Config{Capacity: 64}))
	good := []execution{{"20261012-14:30:00.250"}, {"20261012-10:30:00.25-04"}, {"20261012-14:30:00.250Z"},
		{"2026-10-12T10:30:00.25-0400"}, {"2026-10-12 10:30:00.25 -04:00"}, {"2026-10-12 14:30:00.25+00"},
		{"2026-10-12T14:30:00.25Z"}, {"1791815400250"}}
	must(executions.Append(ctx, good))
	for text, reason := range map[string]string{"2026-10-12 10:30:00": "no zone", "2026-10-12T10:30:00.5": "no zone",
		"10/12/2026 10:30": "is not a time", "2026-10-12 10:30:00 EST": "is not a time"} {
		_, err := executions.Append(ctx, []execution{good[0], {text}})
		if !errors.Is(err, schema.ErrRange) || !strings.Contains(err.Error(), reason) {
			t.Errorf("%s: got %v, want %q", text, err, reason)
		}
	}
	want, count := time.Date(2026, 10, 12, 14, 30, 0, 250e6, time.UTC), 0
	stamps := must(store.BindPartial[stamp](executions.Stream()))
	for batch, err := range stamps.Scan(ctx, store.ScanRequest{}) {
		for _, got := range must(batch, err) {
			if !got.TS.Equal(want) {
				t.Errorf("%s gives %v", good[count].When, got.TS)
			}
			count++
		}
	}
	if count != len(good) {
		t.Errorf("%d records are stored, want %d", count, len(good))
	}
}

func TestAppendsFailUntilTheStreamStatesTheTags(t *testing.T) {
	type plain struct {
		TS        time.Time
		Fee, Rate int64
	}
	type withNull struct {
		TS   time.Time
		Fee  *int64 `ledger:"fee,null=0"`
		Rate int64
	}
	type withRole struct {
		TS   time.Time
		Fee  int64
		Rate int64 `ledger:"rate,role=price"`
	}
	ctx, db, c := t.Context(), openEmpty(t), store.Config{Capacity: 64}
	existing := must(store.Ensure[plain](ctx, db, "fills", c))
	null := &schema.Meanings{Null: map[string]int64{"fee": 0}}
	appendAll := func() []error {
		_, ofNull := must(store.Ensure[withNull](ctx, db, "fills", c)).Append(ctx, []withNull{{TS: time.Now()}})
		_, ofRole := must(store.Ensure[withRole](ctx, db, "fills", c)).Append(ctx, []withRole{{time.Now(), 1, 1}})
		configured := must(store.Ensure[plain](ctx, db, "fills", store.Config{Meanings: null}))
		_, ofConfig := configured.Append(ctx, []plain{{time.Now(), 1, 1}})
		return []error{ofNull, ofRole, ofConfig}
	}
	for i, err := range appendAll() {
		remedy := []string{"--null fee=0", "--role px=rate", "--null fee=0"}[i]
		if !errors.Is(err, stream.ErrSchemaMismatch) || !strings.Contains(err.Error(), remedy) {
			t.Errorf("got %v, want the remedy %s", err, remedy)
		}
	}
	stated := &schema.Meanings{Null: null.Null, Roles: map[string]string{"px": "rate"}}
	must(existing.Stream().Alter(ctx, stream.Change{Meanings: stated}))
	if err := errors.Join(appendAll()...); err != nil {
		t.Errorf("after the remedy: %v", err)
	}
}
