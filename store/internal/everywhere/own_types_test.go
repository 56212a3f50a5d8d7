package everywhere

import (
	"database/sql"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type (
	struck time.Time
	// lots has only String, and the function parseLots.
	lots struct{ tenths int64 }
	// way numbers its sides otherwise than Ledger.
	way int8
)

func (l lots) String() string { return schema.FormatDecimal(l.tenths, 1) }

func parseLots(text string) (lots, error) {
	f, err := strconv.ParseFloat(text, 64)
	return lots{int64(f * 10)}, err
}

func (w way) String() string {
	return []string{"WAY_UNSPECIFIED", "ORDER_SIDE_SELL", "ORDER_SIDE_BUY"}[w]
}

// ownFill is a program's own type, with tags.
type ownFill struct {
	Struck struck `ledger:"ts"`
	Paper  struct {
		Ticker string `ledger:"sym,dict"`
		Venue  uint8
	}
	Rate    float64         `ledger:"rate,scale=4,role=price"`
	size    int32           `ledger:"qty"`
	Gain    sql.NullFloat64 `ledger:"gain,scale=2,null=min"`
	Booked  *int64          `ledger:"booked_ts,unit=s"`
	Comment *string         `ledger:"comment,dict"`
	Side    way
}

// sdkFill has no tags.
type sdkFill struct {
	Millis   int64
	Paper    struct{ Ticker, Currency string }
	Paid     float64
	Units    lots
	WeBought bool
	Raw      []byte
}

var errRegistered = store.Register[sdkFill](map[string]string{
	"Millis": "ts,unit=ms", "Paper.Ticker": "sym,dict", "Paid": "px,scale=4", "Units": "qty,scale=6",
	"WeBought": "side,buy=true,sell=false", "Paper.Currency": "-", "Raw": "-",
}, store.Convert("Units", lots.String, parseLots))

var tradingDay = time.Date(2026, 10, 12, 15, 0, 0, 0, time.UTC)

func wantPosition(t *testing.T, s *store.Stream, want float64) {
	t.Helper()
	rows := must(store.Query[struct{ Quantity float64 }](t.Context(), s, "positions", report.Args{"role": "account="}))
	if len(rows) != 1 || rows[0].Quantity != want {
		t.Errorf("the positions are %v, want %v", rows, want)
	}
}

// wantEachWay checks that a scan, a query and a filter with each parameter give the values back.
func wantEachWay[T any](t *testing.T, typed store.Typed[T], values []T, last map[string]any) {
	t.Helper()
	if got := scanAll(t, typed); !reflect.DeepEqual(got, values) {
		t.Errorf("the scan gives\n%+v, want\n%+v", got, values)
	}
	got := must(store.Query[T](t.Context(), typed.Stream(), "latest", report.Args{"by": "qty"}))
	if !reflect.DeepEqual(got, values) {
		t.Errorf("latest gives\n%+v, want\n%+v", got, values)
	}
	for field, param := range last {
		var found []T
		for batch, err := range typed.Scan(t.Context(), store.ScanRequest{Where: field + " == ?", Params: []any{param}}) {
			found = append(found, must(batch, err)...)
		}
		if !reflect.DeepEqual(found, values[len(values)-1:]) {
			t.Errorf("%s == %v finds %+v", field, param, found)
		}
	}
}

func TestOwnTypesReadBackAndGivePositions(t *testing.T) {
	check(t, errRegistered)
	withWarnings(t, func(t *testing.T, db *store.Store, warned func(...string)) {
		own := []ownFill{
			{Struck: struck(tradingDay), Rate: 10.07, size: 100, Side: 2},
			{Struck: struck(tradingDay.Add(time.Second)), Rate: 0.1, size: 30, Side: 1,
				Gain: sql.NullFloat64{Valid: true}, Booked: new(tradingDay.Unix()), Comment: new("late")},
		}
		own[0].Paper.Ticker, own[1].Paper.Ticker, own[1].Paper.Venue = "ACME", "ACME", 3
		fills := must(store.Ensure[ownFill](t.Context(), db, "own", store.Config{Capacity: 16}))
		must(fills.Append(t.Context(), own))
		last := own[1]
		wantEachWay(t, fills, own, map[string]any{"ts": last.Struck, "rate": last.Rate, "gain": last.Gain,
			"booked_ts": last.Booked, "comment": last.Comment, "side": last.Side, "paper_venue": last.Paper.Venue})
		wantPosition(t, fills.Stream(), 70)

		last.Rate = 0.1 + 0.00005
		wantText(t, failure(fills.Append(t.Context(), []ownFill{own[0], last})), schema.ErrRange,
			"record 1", "ownFill.Rate", "0.10005", "round")

		sdk := []sdkFill{
			{Millis: tradingDay.UnixMilli(), Paid: 7.21, Units: lots{1005}, WeBought: true},
			{Millis: tradingDay.UnixMilli() + 1, Paid: 7.22, Units: lots{200}},
		}
		sdk[0].Paper.Ticker, sdk[1].Paper.Ticker = "ASH", "ASH"
		reports := must(store.Ensure[sdkFill](t.Context(), db, "sdk", store.Config{Capacity: 16}))
		must(reports.Append(t.Context(), sdk))
		wantEachWay(t, reports, sdk, map[string]any{"ts": sdk[1].Millis, "qty": sdk[1].Units, "side": false})
		wantPosition(t, reports.Stream(), 80.5)
		warned()
	})
}

func TestEnsureComparesMeanings(t *testing.T) {
	type bare struct {
		TS   time.Time
		Side int8
	}
	type named struct {
		TS   time.Time
		Side way
	}
	type tagged struct {
		TS   time.Time
		Side int8 `ledger:"side,buy=1,sell=2"`
	}
	withWarnings(t, func(t *testing.T, db *store.Store, warned func(...string)) {
		ctx, c := t.Context(), store.Config{Capacity: 16}
		s := must(store.Ensure[bare](ctx, db, "s", c)).Stream()
		warned()
		must(store.Ensure[named](ctx, db, "s", c))
		warned("/s --values 'side:{1=sell,2=buy}'")
		must(store.Ensure[tagged](ctx, db, "s", c))
		warned("--values 'side:{1=buy,2=sell}'")
		if m := must(s.Describe(ctx))[0].Config.Meanings; m != nil {
			t.Errorf("Ensure has altered the stream: %+v", m)
		}

		must(s.Alter(ctx, stream.Change{Meanings: sides("2", "1")}))
		must(store.Ensure[named](ctx, db, "s", c))
		must(store.Ensure[bare](ctx, db, "s", c))
		warned()
		wantText(t, failure(store.Ensure[tagged](ctx, db, "s", c)), stream.ErrSchemaMismatch, "contradict")

		must(s.Alter(ctx, stream.Change{Meanings: sides("1", "2")}))
		wantText(t, failure(store.Ensure[named](ctx, db, "s", c)), stream.ErrSchemaMismatch, "other codes")
	})
}

// satoshis is a fixed-point integer.
type satoshis int64

func (s satoshis) String() string { return schema.FormatDecimal(int64(s), 8) + " BTC" }

// storeOne appends one value to a new stream.
func storeOne[T any](t *testing.T, db *store.Store, value T) error {
	name := strings.ToLower(reflect.TypeFor[T]().Name())
	typed, err := store.Ensure[T](t.Context(), db, name, store.Config{Capacity: 16})
	if err != nil {
		return err
	}
	return failure(typed.Append(t.Context(), []T{value}))
}

func TestLikelyMistakesInTypesAreRefused(t *testing.T) {
	type (
		millis  struct{ TS int64 }
		counter struct{ TS int64 }
		future  struct {
			TS int64 `ledger:"ts,unit=ms"`
		}
		sinceMidnight struct {
			TS int64 `ledger:"ts,unit=ns"`
		}
		further struct {
			TS      time.Time
			VenueTS int64
		}
		unscaled struct {
			TS  time.Time
			Qty satoshis
		}
		private struct {
			TS  time.Time
			qty int64
		}
	)
	withWarnings(t, func(t *testing.T, db *store.Store, warned func(...string)) {
		wantText(t, storeOne(t, db, millis{tradingDay.UnixMilli()}), stream.ErrRange, "a time in 1970")
		wantText(t, storeOne(t, db, future{tradingDay.UnixMicro()}), stream.ErrRange, "after the year 9999")
		wantText(t, storeOne(t, db, future{tradingDay.Unix()}), stream.ErrRange, "a time in 1970")
		wantText(t, storeOne(t, db, further{tradingDay, tradingDay.Unix()}), stream.ErrRange, "further.VenueTS")
		check(t, storeOne(t, db, counter{7}))
		check(t, storeOne(t, db, further{TS: tradingDay}))
		check(t, storeOne(t, db, sinceMidnight{int64(30 * time.Minute)}))
		wantText(t, storeOne(t, db, private{tradingDay, 1}), schema.ErrSchema, "private.qty would not be stored")

		check(t, storeOne(t, db, unscaled{tradingDay, 2e8}))
		s := must(db.Open(t.Context(), "unscaled", store.OpenOptions{}))
		if scale := s.Schema().Field(0).Scale; scale != 8 {
			t.Errorf("the scale is %d, want that of the type, 8", scale)
		}
		warned()
	})
}

func TestOneErrorHasEveryProblem(t *testing.T) {
	type untagged struct {
		Created time.Time
		Symbol  string
		Price   float64
		Stop    *float64
		OrderID string
		Legs    []int
		Lots    int `ledger:"lots,sacle=2"`
	}
	db := newFixture(t, false, 0, 16).db
	err := failure(store.Ensure[untagged](t.Context(), db, "u", store.Config{}))
	wantText(t, err, schema.ErrSchema, "6 fields that need a tag", "untagged.Lots", "sacle", `"Symbol": "symbol,dict"`,
		`"Price": "price,scale=10,round"`, `"Created": "created_ts,omitempty,role=time"`,
		`"Stop": "stop,scale=10,round,null=min"`, `"OrderID": "order_id,char64"`, `"Legs": "-"`, "store.Register[")
	wantError(t, failure(db.Open(t.Context(), "u", store.OpenOptions{})), stream.ErrNotFound)
}

func TestRegisterRefusesMistakes(t *testing.T) {
	type paper struct{ Ticker string }
	type fill struct {
		At    time.Time
		Paper paper
		Venue *paper
		Units lots
	}
	convert := store.Convert("Units", lots.String, parseLots)
	for want, err := range map[string]error{
		`no field "Time"`:   store.Register[fill](map[string]string{"Time": "ts"}),
		"through a pointer": store.Register[fill](map[string]string{"Venue.Ticker": "sym,dict"}),
		"overlaps":          store.Register[fill](map[string]string{"Paper": "a,dict", "Paper.Ticker": "b,dict"}),
		"which has no tag":  store.Register[fill](map[string]string{"At": "ts"}, convert),
		"two converters":    store.Register[fill](map[string]string{"Units": "qty,scale=1"}, convert, convert),
		"is not a struct":   store.Register[int](nil),
		"other tags":        store.Register[sdkFill](map[string]string{"Millis": "ts"}),
		"are for int": store.Register[fill](map[string]string{"Units": "qty,scale=1"},
			store.Convert("Units", strconv.Itoa, strconv.Atoi)),
	} {
		wantText(t, err, schema.ErrSchema, want)
	}
	must(store.Ensure[countedOrder](t.Context(), newFixture(t, false, 0, 16).db, "c", store.Config{}))
	wantText(t, store.Register[countedOrder](map[string]string{"TS": "ts"}), schema.ErrSchema, "in use")
}

func TestStatedZeroIsNoLookalike(t *testing.T) {
	type state struct {
		TS     time.Time
		Status string `ledger:"status,dict,open=0,filled=2"`
		Desk   string `ledger:"desk,dict"`
	}
	withWarnings(t, func(t *testing.T, db *store.Store, warned func(...string)) {
		states := must(store.Ensure[state](t.Context(), db, "s", store.Config{}))
		must(states.Append(t.Context(), []state{{tradingDay, "0", "0"}}))
		warned(`the desk "0" is stored as a name`)
	})
}
