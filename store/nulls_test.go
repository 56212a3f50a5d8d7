package store_test

import (
	"math"
	"testing"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type optionalBid[T any] struct {
	TS  time.Time
	Bid *T `ledger:"bid,scale=2,null=min"`
}

// recode stores a value as one struct, and reads it as another.
func recode[From, To any](t *testing.T, from store.Typed[From], to store.Typed[To], v From) To {
	t.Helper()
	row := must(from.Encode(t.Context(), nil, []From{v}))
	return must(to.Decode(store.FromRows(from.Stream().Schema(), row, nil)))[0]
}

func TestAdviceKeepsAbsentValuesAbsent(t *testing.T) {
	type bare struct{ TS time.Time }
	ctx, db := t.Context(), emptyStore(t)
	must(store.Ensure[bare](ctx, db, "bare", store.Config{}))
	_, err := store.Ensure[optionalBid[int32]](ctx, db, "bare", store.Config{})
	wantRefusal(t, err, stream.ErrSchemaMismatch, "--add bid:i32:2=-21474836.48 --null bid=min")

	narrow := must(store.Ensure[optionalBid[int32]](ctx, db, "s", store.Config{}))
	must(narrow.Append(ctx, []optionalBid[int32]{{TS: time.Now()}}))
	wider := schema.Change{Widen: []schema.Field{{Name: "bid", Kind: schema.I64, Scale: 2}}}
	must(narrow.Stream().Alter(ctx, stream.Change{Schema: &wider}))
	wide := must(store.Ensure[optionalBid[int64]](ctx, db, "s", store.Config{}))
	must(wide.Append(ctx, []optionalBid[int64]{{TS: time.Now()}}))
	count := 0
	for records, err := range wide.Stream().Scan(ctx, store.ScanRequest{Where: "bid is null"}) {
		for _, v := range must(wide.Decode(must(records, err))) {
			count++
			if v.Bid != nil {
				t.Errorf("an absent bid is %d", *v.Bid)
			}
		}
	}
	if count != 2 {
		t.Errorf("%d bids are null, want 2", count)
	}
	_, err = store.Ensure[struct {
		TS  time.Time
		Bid *int64 `ledger:"bid,scale=2,null=0"`
	}](ctx, db, "s", store.Config{})
	wantRefusal(t, err, stream.ErrSchemaMismatch, "give the tags the stream's nulls")
}

func TestNullIsNoFloatAndNoText(t *testing.T) {
	type plain[T any] struct {
		TS  time.Time
		Bid T `ledger:"bid,scale=2"`
	}
	ctx, db, now := t.Context(), emptyStore(t), time.Now()
	optional := must(store.Ensure[optionalBid[int64]](ctx, db, "s", store.Config{}))
	floats := must(store.Ensure[plain[float64]](ctx, db, "s", store.Config{}))
	texts := must(store.Ensure[plain[string]](ctx, db, "s", store.Config{}))
	if got := recode(t, optional, floats, optionalBid[int64]{TS: now}); !math.IsNaN(got.Bid) {
		t.Errorf("a null is the float %v", got.Bid)
	}
	if got := recode(t, floats, texts, plain[float64]{now, math.NaN()}); got.Bid != "" {
		t.Errorf("NaN is the text %q", got.Bid)
	}
	if got := recode(t, texts, optional, plain[string]{TS: now}); got.Bid != nil {
		t.Errorf("the empty text is %d", *got.Bid)
	}
	if got := recode(t, floats, texts, plain[float64]{now, 1.5}); got.Bid != "1.50" {
		t.Errorf("1.5 is the text %q", got.Bid)
	}
}
