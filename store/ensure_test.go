package store_test

import (
	"errors"
	"math"
	"math/big"
	"strings"
	"testing"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func emptyStore(t *testing.T) *store.Store {
	db := must(local.Open(t.TempDir(), local.Options{}))
	t.Cleanup(func() { must(0, db.Close()) })
	return db
}

func wantRefusal(t *testing.T, err, kind error, says string) {
	t.Helper()
	if !errors.Is(err, kind) || !strings.Contains(err.Error(), says) {
		t.Errorf("got %v, want %v with %q", err, kind, says)
	}
}

func ensureError[T any](t *testing.T, db *store.Store) error {
	_, err := store.Ensure[T](t.Context(), db, "s", store.Config{})
	return err
}

type timed struct{ TS time.Time }

func TestInvalidStructsCreateNothing(t *testing.T) {
	db := emptyStore(t)
	for says, err := range map[string]error{
		"not a struct":     ensureError[*timed](t, db),
		"needs a field TS": ensureError[struct{ N int }](t, db),
		"ts is always i64": ensureError[struct{ TS bool }](t, db),
		"seq is always u64": ensureError[struct {
			timed
			Seq int32
		}](t, db),
		"Sym: the tag must say": ensureError[struct {
			timed
			Sym string
		}](t, db),
		"Px: a float": ensureError[struct {
			timed
			Px float64
		}](t, db),
		"ID: [16]uint8 needs a kind": ensureError[struct {
			timed
			ID [16]byte
		}](t, db),
		`"expiry_ts"`: ensureError[struct {
			timed
			Expiry time.Time
		}](t, db),
		"use char24": ensureError[struct {
			timed
			ID string `ledger:",char20"`
		}](t, db),
		`"scal=2" is unknown`: ensureError[struct {
			timed
			Px int64 `ledger:",scal=2"`
		}](t, db),
		"text needs a string": ensureError[struct {
			timed
			Sym uint16 `ledger:",dict"`
		}](t, db),
		"also has the name ts": ensureError[struct {
			timed
			Other int64 `ledger:"ts"`
		}](t, db),
		"such as null=min": ensureError[struct {
			timed
			Fee *int64
		}](t, db),
		"it is not exported": ensureError[struct{ *timed }](t, db),
		`"scale=8"`: ensureError[struct {
			timed
			Px int64 `ledger:"scale=8"`
		}](t, db),
	} {
		wantRefusal(t, err, schema.ErrSchema, says)
	}
	if names := must(db.List(t.Context())); len(names) > 0 {
		t.Errorf("%v was created", names)
	}
}

func TestScalesAndUnitsMustAgree(t *testing.T) {
	type micro struct {
		TS time.Time `ledger:",unit=us"`
		Px int64     `ledger:",scale=2"`
	}
	type unscaled struct {
		TS time.Time
		Px int64
	}
	type nano struct {
		TS int64
		Px int64 `ledger:",scale=2"`
	}
	ctx, db := t.Context(), emptyStore(t)
	s := must(store.Ensure[micro](ctx, db, "s", store.Config{}))
	wantRefusal(t, ensureError[unscaled](t, db), stream.ErrSchemaMismatch, "Px is px:i64, and the stream has px:i64:2")
	wantRefusal(t, ensureError[nano](t, db), stream.ErrSchemaMismatch, "tag nano.TS with unit=us")
	must(store.Ensure[unscaled](ctx, db, "s", store.Config{Schema: s.Stream().Schema()}))
	_, err := s.Append(ctx, []micro{{TS: time.Unix(1, 1)}})
	wantRefusal(t, err, schema.ErrRange, "finer than the stream's unit")
	for _, ts := range []time.Time{time.UnixMicro(-1), time.Unix(0, 0), time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)} {
		row := must(s.Encode(ctx, nil, []micro{{TS: ts}}))
		back := must(s.Decode(store.FromRows(s.Stream().Schema(), row, nil)))
		if schema.Time(row) != ts.UnixMicro() || !back[0].TS.Equal(ts) {
			t.Errorf("%v is stored as %d, and read as %v", ts, schema.Time(row), back[0].TS)
		}
	}
}

func TestDecimalsAreExact(t *testing.T) {
	type text struct {
		TS int64
		Px string `ledger:",scale=2"`
	}
	type ratio struct {
		TS int64
		Px *big.Rat `ledger:",scale=2"`
	}
	ctx, db := t.Context(), emptyStore(t)
	texts := must(store.Ensure[text](ctx, db, "s", store.Config{}))
	for px, want := range map[string]int64{"1.5": 150, "-0.0100": -1, "1E+3": 100000, "25e-2": 25, "3/4": 75,
		"92233720368547758.07": math.MaxInt64} {
		if got := texts.Stream().Schema().Int(must(texts.Encode(ctx, nil, []text{{Px: px}})), 0); got != want {
			t.Errorf("%s is stored as %d, want %d", px, got, want)
		}
	}
	for _, px := range []string{"", "0.001", "1/3", "1/0", "010/2", "1e-3", "1e99999999", "NaN", "0x10", "1,5", "1e17"} {
		if _, err := texts.Encode(ctx, nil, []text{{Px: px}}); err == nil {
			t.Errorf("%q was accepted", px)
		}
	}
	ratios := must(store.Ensure[ratio](ctx, db, "s", store.Config{}))
	row := must(ratios.Encode(ctx, nil, []ratio{{Px: big.NewRat(-7, 4)}}))
	if got := must(ratios.Decode(store.FromRows(ratios.Stream().Schema(), row, nil))); got[0].Px.String() != "-7/4" {
		t.Errorf("got %v", got[0].Px)
	}
	_, err := ratios.Encode(ctx, nil, []ratio{{}})
	wantRefusal(t, err, schema.ErrRange, "ratio.Px")
}

// A struct with the memory of the record is appended in place, which shows in its sequence numbers.
func TestShapesAreNotCopied(t *testing.T) {
	ctx, db := t.Context(), emptyStore(t)
	fills := must(store.Ensure[shapes.Fill](ctx, db, "fills", store.Config{}))
	batch := make([]shapes.Fill, 2)
	must(fills.Append(ctx, batch))
	if batch[1].Seq != 1 || !fills.Stream().Schema().Equal(shapes.FillSchema()) {
		t.Errorf("got %v in the schema %v", batch, fills.Stream().Schema())
	}
	must(store.Ensure[shapes.Order](ctx, db, "orders", store.Config{Schema: must(shapes.Scaled("order", 4, 0))}))
}

// The structs of shapes have no tags, so a shape that Ensure does not know would lose its scales.
func TestEnsureKnowsEveryShape(t *testing.T) {
	ctx, db := t.Context(), emptyStore(t)
	must(store.Ensure[shapes.Fill](ctx, db, "fill", store.Config{}))
	must(store.Ensure[shapes.Order](ctx, db, "order", store.Config{}))
	must(store.Ensure[shapes.Trade](ctx, db, "trade", store.Config{}))
	must(store.Ensure[shapes.OrderEvent](ctx, db, "mbo", store.Config{}))
	must(store.Ensure[shapes.Quote](ctx, db, "quote", store.Config{}))
	must(store.Ensure[shapes.Execution](ctx, db, "execution", store.Config{}))
	for _, name := range shapes.Names() {
		want, _ := shapes.ByName(name)
		if got := must(db.Open(ctx, name, store.OpenOptions{})).Schema(); !got.Equal(want) {
			t.Errorf("%s has the schema %v, want %v", name, got, want)
		}
	}
}

func TestEncodingAllocatesNothing(t *testing.T) {
	type fill struct {
		TS      time.Time
		ID      string `ledger:",char24"`
		Account string `ledger:",dict"`
		Sym     string `ledger:",dict=u16"`
	}
	ctx, batch := t.Context(), make([]fill, 256)
	for i := range batch {
		batch[i] = fill{time.Now(), "DESK-1", "A", strings.Repeat("S", i%30)}
	}
	fills := must(store.Ensure[fill](ctx, emptyStore(t), "s", store.Config{}))
	rows := must(fills.Encode(ctx, nil, batch))
	// The count includes the stream's goroutines, which may still be preparing the spare journal.
	// Their few dozen allocations round down to none in this many runs.
	if n := testing.AllocsPerRun(1000, func() { must(fills.Encode(ctx, rows[:0], batch)) }); n > 0 {
		t.Errorf("%v allocations for a batch", n)
	}
}
