package everywhere

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A cents is a decimal type with text methods, as libraries have them.
type cents struct{ n int64 }

func (c cents) MarshalText() ([]byte, error) { return schema.AppendDecimal(nil, c.n, 2), nil }

func (c *cents) UnmarshalText(text []byte) (err error) {
	c.n, err = schema.ParseDecimal(schema.TrimZeros(string(text)), schema.I64, 2)
	return err
}

type arrival struct {
	Seq uint64
	TS  time.Time
}

// A brokerFill has a field of every form.
type brokerFill struct {
	arrival
	Px      cents     `ledger:"px,scale=4"`
	Qty     int64     `ledger:"qty,scale=8"`
	ClOrdID string    `ledger:"client_order_id,char24"`
	ExecID  uuid.UUID `ledger:",uuid"`
	Parent  string    `ledger:",uuid"`
	Account string    `ledger:"account,dict=u32"`
	Sym     string    `ledger:"sym,dict=u16"`
	Side    shapes.Side
	VenueTS time.Time
	Lots    int `ledger:",i16"`
	Maker   bool
	Note    string `ledger:"-"`
}

const brokerFillSchema = "ns px:i64:4 qty:i64:8 client_order_id:char24 exec_id:uuid parent:uuid account:u32 sym:u16 " +
	"side:u8 venue_ts:i64 lots:i16 maker:u8"

// confusing has strings that the printed form of a code could be mistaken for.
var confusing = []string{"", "0", "1", "007", "(code 0)", "(string 0)", "A,B", "=1+1", "Zürich", "BTC-USD"}

func randomBrokerFill(rng *rand.Rand, n int) brokerFill {
	f := brokerFill{Px: cents{rng.Int64N(1e9) - 1e8}, Qty: rng.Int64N(1e12), ClOrdID: fmt.Sprint(n),
		Account: confusing[rng.IntN(len(confusing))], Sym: fmt.Sprint("S", rng.IntN(n+1)),
		Side: shapes.Side(rng.IntN(2)), Lots: rng.IntN(65536) - 32768, Maker: rng.IntN(2) == 0,
		TS: time.Unix(int64(n), rng.Int64N(1e9)).UTC()}
	if rng.IntN(2) == 0 {
		f.ExecID[rng.IntN(16)] = 7
		f.Parent = f.ExecID.String()
		f.VenueTS = time.Unix(0, rng.Int64()-rng.Int64()).UTC()
	}
	return f
}

func scanAll[T any](t *testing.T, typed store.Typed[T]) (all []T) {
	t.Helper()
	for batch, err := range typed.Scan(t.Context(), store.ScanRequest{}) {
		check(t, err)
		all = append(all, batch...)
	}
	return all
}

func wantText(t *testing.T, err, kind error, parts ...string) {
	t.Helper()
	wantError(t, err, kind)
	for _, part := range parts {
		if err != nil && !strings.Contains(err.Error(), part) {
			t.Errorf("the error does not say %q: %v", part, err)
		}
	}
}

// The model is the slice of what was appended. Writers and the reader have handles, and so caches, of their own.
func TestStructsRoundTrip(t *testing.T) {
	longtest.Slow(t)
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		for _, c := range []store.Config{{Capacity: 64}, {Capacity: 64, Partitions: 3, Key: "sym"}} {
			ctx, name := t.Context(), fmt.Sprint("fills", c.Partitions)
			model := make([]brokerFill, 400)
			var writers sync.WaitGroup
			for w, own := range slices.Collect(slices.Chunk(model, 100)) {
				writers.Go(func() {
					fills, rng := must(store.Ensure[brokerFill](ctx, db, name, c)), rand.New(rand.NewPCG(uint64(w), 0))
					for i := range own {
						own[i] = randomBrokerFill(rng, 100*w+i)
					}
					for batch := range slices.Chunk(own, 25) {
						must(fills.Append(ctx, batch))
					}
				})
			}
			writers.Wait()
			fills := must(store.BindByName[brokerFill](must(db.Open(ctx, name, store.OpenOptions{}))))
			if got := fills.Stream().Schema().String(); got != brokerFillSchema {
				t.Fatalf("the schema is %s", got)
			}
			latest := must(store.Query[brokerFill](ctx, fills.Stream(), "latest", report.Args{"by": "client_order_id"}))
			for _, got := range [][]brokerFill{scanAll(t, fills), latest} {
				slices.SortFunc(got, func(a, b brokerFill) int { return a.TS.Compare(b.TS) })
				if len(got) != len(model) {
					t.Fatalf("%d records, want %d", len(got), len(model))
				}
				for i, f := range got {
					f.Seq = 0
					if f != model[i] {
						t.Fatalf("got %+v\nwant %+v", f, model[i])
					}
				}
			}
		}
	})
}

func TestValuesThatDoNotFitAppendNothing(t *testing.T) {
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		ctx := t.Context()
		fills := must(store.Ensure[brokerFill](ctx, db, "fills", store.Config{}))
		good := brokerFill{TS: time.Now(), Sym: "NEW"}
		for _, c := range []struct {
			spoil func(*brokerFill)
			kind  error
			says  string
		}{
			{func(f *brokerFill) { f.TS = time.Time{} }, schema.ErrRange, "TS: "},
			{func(f *brokerFill) { f.TS = time.Date(2300, 1, 1, 0, 0, 0, 0, time.UTC) }, schema.ErrRange, "TS: "},
			{func(f *brokerFill) { f.VenueTS = time.Unix(0, 0) }, schema.ErrRange, "VenueTS"},
			{func(f *brokerFill) { f.Px = cents{1e18} }, schema.ErrRange, "Px"},
			{func(f *brokerFill) { f.ClOrdID = strings.Repeat("x", 25) }, schema.ErrID, "ClOrdID"},
			{func(f *brokerFill) { f.ClOrdID = "DESK-2026-1\x00" }, schema.ErrID, "ClOrdID"},
			{func(f *brokerFill) { f.Parent = "17" }, schema.ErrID, "Parent"},
			{func(f *brokerFill) { f.Lots = 32768 }, schema.ErrRange, "Lots"},
			{func(f *brokerFill) { f.Account = "a\nb" }, stream.ErrOption, "Account"},
			{func(f *brokerFill) { f.Account = "\xff" }, stream.ErrOption, "Account"},
		} {
			bad := good
			c.spoil(&bad)
			_, err := fills.Append(ctx, []brokerFill{good, bad})
			wantText(t, err, c.kind, "fills: record 1 ", "brokerFill."+c.says)
		}
		if all, d := scanAll(t, fills), must(fills.Stream().Dictionary(ctx)); len(all) > 0 || d.Len("sym") > 0 {
			t.Errorf("%d records and the strings %v were stored", len(all), d.Texts())
		}
	})
}

func TestEnsureFollowsTheSchemaHistory(t *testing.T) {
	type first struct {
		TS  time.Time
		Px  int32  `ledger:",scale=2"`
		Sym string `ledger:",dict=u8"`
	}
	type second struct {
		Fee    int64  `ledger:",scale=8"`
		Ticker string `ledger:",dict=u8"`
		Px     int64  `ledger:",scale=2"`
		TS     time.Time
	}
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		ctx, now := t.Context(), time.Now().UTC().Round(0)
		old := must(store.Ensure[first](ctx, db, "s", store.Config{}))
		must(old.Append(ctx, []first{{now, 1, "A"}}))
		_, err := store.Ensure[second](ctx, db, "s", store.Config{})
		wantText(t, err, stream.ErrSchemaMismatch, "/s --add fee:i64:8", "/s --change px:i64:2",
			"/s --rename sym=ticker")
		must(old.Stream().Alter(ctx, stream.Change{Schema: &schema.Change{
			Widen:  []schema.Field{{Name: "px", Kind: schema.I64, Scale: 2}},
			Rename: []schema.Rename{{From: "sym", To: "ticker"}},
			Add:    []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.I64, Scale: 8}}}}}))
		current := must(store.Ensure[second](ctx, db, "s", store.Config{}))
		must(current.Append(ctx, []second{{5, "B", 2, now}}))
		must(old.Append(ctx, []first{{now, 3, "C"}}))
		restarted := must(store.Ensure[first](ctx, db, "s", store.Config{}))
		if got := scanAll(t, restarted); !slices.Equal(got, []first{{now, 1, "A"}, {now, 2, "B"}, {now, 3, "C"}}) {
			t.Errorf("the earlier program reads %v", got)
		}
		want := []second{{0, "A", 1, now}, {5, "B", 2, now}, {0, "C", 3, now}}
		if got := scanAll(t, current); !slices.Equal(got, want) {
			t.Errorf("the later program reads %v", got)
		}
	})
}

func TestEnsureChecksWhatCannotChange(t *testing.T) {
	type event struct {
		TS  time.Time
		Key uint32
	}
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		ctx := t.Context()
		must(store.Ensure[event](ctx, db, "plain", store.Config{}))
		wantError(t, failure(store.Ensure[event](ctx, db, "plain", store.Config{AppendTime: true})), stream.ErrOption)
		set := store.Config{Partitions: 2, Key: "key"}
		wantError(t, failure(store.Ensure[event](ctx, db, "plain", set)), stream.ErrOption)
		wantError(t, failure(store.Ensure[event](ctx, db, "absent@1", set)), stream.ErrNotFound)
		stamped, err := store.Ensure[event](ctx, db, "stamped", store.Config{AppendTime: true})
		if strings.HasSuffix(t.Name(), "cluster") {
			wantText(t, err, stream.ErrOption, "no common clock")
			return
		}
		check(t, err)
		must(stamped.Append(ctx, []event{{Key: 1}}))
		if got := scanAll(t, stamped); got[0].TS.Year() < 2020 {
			t.Errorf("the stream stamped %v", got[0].TS)
		}
	})
}

func TestDecodeNeedsLoadedStrings(t *testing.T) {
	type named struct {
		TS  int64
		Sym string `ledger:",dict"`
	}
	type coded struct {
		TS  int64
		Sym uint32
	}
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		ctx := t.Context()
		must(must(store.Ensure[named](ctx, db, "s", store.Config{})).Append(ctx, []named{{1, "Zu\u0308rich"}}))
		reader := must(store.Ensure[named](ctx, db, "s", store.Config{}))
		for records, err := range reader.Stream().Scan(ctx, store.ScanRequest{}) {
			check(t, err)
			wantError(t, failure(reader.Decode(records)), report.ErrDictionary)
			if got := must(reader.DecodeContext(ctx, records)); got[0].Sym != "Zürich" {
				t.Errorf("got %q", got[0].Sym)
			}
			must(reader.Decode(records))
		}
		must(reader.Stream().Dictionary(ctx)) // so that the store may append codes
		must(must(store.Ensure[coded](ctx, db, "s", store.Config{})).Append(ctx, []coded{{2, 9}}))
		for _, err := range reader.Scan(ctx, store.ScanRequest{From: new(stream.Seq(1))}) {
			wantText(t, err, report.ErrDictionary, "record 1", "code 9")
		}
		wantError(t, failure(store.Query[struct{ Sym string }](ctx, reader.Stream(), "query", report.Args{"by": "sym"})),
			report.ErrDictionary)
	})
}

func TestQueryIntoStructs(t *testing.T) {
	type total struct {
		Account string
		Count   int
		Qty     int64   `ledger:"sum(qty),scale=8"`
		Value   big.Rat `ledger:"value"`
		VWAP    float64 `ledger:"vwap(px,qty)"`
		High    *cents
		Last    time.Time
		Venue   time.Time
	}
	args := report.Args{"by": "account", "role": "symbol=", "select": "count(), sum(qty), sum(px*qty) as value, " +
		"vwap(px,qty), max(px) as high, max(ts) as last, max(venue_ts) as venue"}
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		ctx, rng := t.Context(), rand.New(rand.NewPCG(3, 4))
		fills := must(store.Ensure[brokerFill](ctx, db, "fills", store.Config{Capacity: 64}))
		model := map[string]*total{}
		for n := range 200 {
			f := randomBrokerFill(rng, n)
			f.VenueTS = f.TS.Add(time.Second)
			if f.Account == "(code 0)" { // beside the string 0, an aggregate prints code 0 like this
				f.Account = "X"
			}
			must(fills.AppendWith(ctx, []brokerFill{f}, stream.AppendOptions{Async: true}))
			if model[f.Account] == nil {
				model[f.Account] = &total{Account: f.Account, High: &f.Px}
			}
			m := model[f.Account]
			m.Count, m.Qty, m.Last, m.Venue = m.Count+1, m.Qty+f.Qty, f.TS, f.VenueTS
			m.High = &cents{max(m.High.n, f.Px.n)}
			m.Value.Add(&m.Value, new(big.Rat).Mul(big.NewRat(f.Px.n, 100), big.NewRat(f.Qty, 1e8)))
		}
		check(t, fills.Stream().Sync(ctx))
		totals := must(store.Query[total](ctx, fills.Stream(), "query", args))
		if len(totals) != len(model) {
			t.Fatalf("%d rows, want %d", len(totals), len(model))
		}
		for _, got := range totals {
			want := model[got.Account]
			vwap, _ := new(big.Rat).Quo(&want.Value, big.NewRat(want.Qty, 1e8)).Float64()
			if got.Value.Cmp(&want.Value) != 0 || max(got.VWAP-vwap, vwap-got.VWAP) > 1e-6 {
				t.Errorf("%q has the value %v and the VWAP %v", got.Account, &got.Value, got.VWAP)
			}
			got.Value, got.VWAP = want.Value, 0
			if !reflect.DeepEqual(&got, want) {
				t.Errorf("got %+v\nwant %+v", got, *want)
			}
		}
		queryRefusals(t, fills.Stream())
	})
}

func queryRefusals(t *testing.T, s *store.Stream) {
	ctx, mismatch := t.Context(), stream.ErrSchemaMismatch
	none := report.Args{"select": "max(qty) as top", "where": "qty < 0"}
	if rows := must(store.Query[struct{ Top *float64 }](ctx, s, "query", none)); rows[0].Top != nil {
		t.Errorf("the maximum of nothing is %v", *rows[0].Top)
	}
	wantText(t, failure(store.Query[struct{ Top float64 }](ctx, s, "query", none)), schema.ErrRange, "Top", "pointer")
	wantText(t, failure(store.Query[struct{ Other int }](ctx, s, "query", none)), mismatch, "Other", "it has top")
	wantText(t, failure(store.Query[struct{ Top int }](ctx, s, "query", report.Args{"select": "sum(qty) as top"})),
		schema.ErrRange, "Top")
	bySym := report.Args{"by": "sym"}
	wantText(t, failure(store.Query[struct{ Sym uint16 }](ctx, s, "query", bySym)), mismatch, "has text")
	wantText(t, failure(store.Query[struct{ Qty int64 }](ctx, s, "latest", bySym)), mismatch, "needs a scale")
	wantText(t, failure(store.Query[struct{ Count []int }](ctx, s, "query", bySym)), mismatch, "[]int")
	if _, err := store.Query[struct{ Count int }](ctx, s, "query", report.Args{"raw": "true"}); err == nil {
		t.Error("raw values were accepted")
	}
	must(s.Retain(ctx, retention.Policy{KeepRecords: 64}, false))
	must(store.Query[struct{ Count int }](ctx, s, "query", nil))
	wantError(t, failure(store.Query[struct{ Count int }](ctx, s, "query", report.Args{"from": "0"})), stream.ErrDropped)
}
