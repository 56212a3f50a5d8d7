package everywhere

import (
	"math/big"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

// notingStore returns an empty store, and the list of its warnings.
func notingStore(t *testing.T) (*store.Store, *[]string) {
	t.Helper()
	notes := new([]string)
	db := must(local.Open(t.TempDir(), local.Options{OnNote: func(text string) { *notes = append(*notes, text) }}))
	t.Cleanup(func() { _ = db.Close() })
	return db, notes
}

// paste registers the tags that Ensure advises, and returns the stream and the advice.
func paste[T any](t *testing.T, db *store.Store) (store.Typed[T], string) {
	t.Helper()
	_, err := store.Ensure[T](t.Context(), db, "s", store.Config{})
	if err == nil {
		t.Skip("an earlier run in this process has registered the type")
	}
	must(0, store.Register[T](advisedTags(err.Error())))
	return must(store.Ensure[T](t.Context(), db, "s", store.Config{Capacity: 16})), err.Error()
}

func advisedTags(advice string) map[string]string {
	tags := map[string]string{}
	for _, m := range regexp.MustCompile(`"([\w.]+)": "([^"]*)",`).FindAllStringSubmatch(advice, -1) {
		tags[m[1]] = m[2]
	}
	return tags
}

func roundTrip[T any](t *testing.T, typed store.Typed[T], values ...T) (read []T) {
	t.Helper()
	must(typed.Append(t.Context(), values))
	must(0, typed.Rebuild(t.Context(), func(v T) { read = append(read, v) }))
	return read
}

// sameText allows a decimal to have more zeros.
func sameText(a, b string) bool {
	x, isNumber := new(big.Rat).SetString(a)
	y, isOtherNumber := new(big.Rat).SetString(b)
	return a == b || (isNumber && isOtherNumber && x.Cmp(y) == 0)
}

func TestPastedTagsStoreWhatVenuesSend(t *testing.T) {
	type fill struct {
		Coin, Side, Px, Amount, Fee, Cost, MarkPrice, OrderID, Hash, ExecTime string
	}
	db, notes := notingStore(t)
	fills, advice := paste[fill](t, db)
	sent := []fill{
		{"TINY", "Buy", "0.0000000012", "250000000", "0.0000699217232", "0.1234567890123456", "", strings.Repeat("i", 64),
			strings.Repeat("h", 66), "1791817200123"},
		{"BIG", "SELL", "150000000.5", "0.0123456789", "", "123456789012345", "1.33333333333333333333", "", "",
			"2026-10-13T00:00:00.120+09:00"},
		{Coin: "TINY", Side: "sell", Px: "0.0000000019", Amount: "50000000", ExecTime: "1791817200.5"},
		{Coin: "BIG", Side: "sell", Px: "1", Amount: "1", ExecTime: "2026-10-12 15:00:00.7Z"},
	}
	for i, got := range roundTrip(t, fills, sent...) {
		for f, v := range reflect.ValueOf(got).Fields() {
			if want := reflect.ValueOf(sent[i]).FieldByIndex(f.Index).String(); !sameText(v.String(), want) {
				t.Errorf("%s is %q, want %q", f.Name, v, want)
			}
			if n := strings.Count(advice, `"`+f.Name+`"`) + strings.Count(advice, "."+f.Name); n != 1 {
				t.Errorf("the advice lists %s %d times:\n%s", f.Name, n, advice)
			}
		}
	}
	var millis []int64
	for _, row := range roundTrip(t, must(store.BindByName[fill](fills.Stream()))) {
		where := report.Args{"select": "max(ts) as at", "where": "exec_time == '" + row.ExecTime + "'"}
		at := must(store.Query[struct{ At time.Time }](t.Context(), fills.Stream(), "query", where))[0].At
		millis = append(millis, at.UnixMilli()-1791817200000)
	}
	if want := []int64{123, 120, 500, 700}; !slices.Equal(millis, want) {
		t.Errorf("the times are %v ms after the hour, want %v", millis, want)
	}
	type position struct{ Quantity, Realised float64 }
	answered := report.Args{"where": "coin == 'TINY'", "role": "account=", "holds": "fills"}
	tiny := must(store.Query[position](t.Context(), fills.Stream(), "positions", answered))
	if !slices.Equal(tiny, []position{{2e8, 0.035}}) || len(*notes) > 0 || !strings.Contains(advice, "buy=B,sell=A") {
		t.Errorf("the position is %v, with the warnings %q and the advice\n%s", tiny, *notes, advice)
	}
}

func TestPastedTagsStoreUnsetValues(t *testing.T) {
	type order struct {
		CreatedAt, UpdatedAt time.Time
		ID, Status           string
		Seq                  uint64
		Price, Rest          float64
		Parent               uuid.NullUUID
		Text                 *string
		Legs                 []int
		Meta                 any
	}
	db, notes := notingStore(t)
	orders, advice := paste[order](t, db)
	tenth, now := 0.1, time.Now().UTC()
	full := order{now, now, "A", "NEW", 77, 0.3, 1, uuid.NullUUID{UUID: uuid.UUID{1}, Valid: true}, new("x"), nil, nil}
	sparse := order{CreatedAt: time.Unix(0, 0), UpdatedAt: now, Price: tenth * 3, Rest: 5.5e-17, Text: new("")}
	got := roundTrip(t, orders, full, sparse)
	if want := []order{full, {UpdatedAt: now, Price: 0.3}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if len(*notes) != 0 {
		t.Errorf("the warnings are %q", *notes)
	}
	if !strings.Contains(advice, "id,char64,role=order") || !strings.Contains(advice, "filled=done") {
		t.Errorf("the advice lacks the role of ID, or words for the status:\n%s", advice)
	}
}

func TestTextWithTheRoleTimeMustBeSet(t *testing.T) {
	type fill struct{ Time, Sym string }
	db, notes := notingStore(t)
	fills, _ := paste[fill](t, db)
	for _, unset := range []string{"", "0"} {
		wantText(t, failure(fills.Append(t.Context(), []fill{{unset, "C"}})), schema.ErrRange, "the time is not set")
	}
	sent := []fill{{"20210531-09:16:39", "A"}}
	if got := roundTrip(t, fills, sent...); !slices.Equal(got, sent) {
		t.Errorf("got %v, want %v", got, sent)
	}
	old := report.Args{"select": "count() as n", "where": "ts < '2021-05-31T09:16:40Z'"}
	n := must(store.Query[struct{ N int }](t.Context(), fills.Stream(), "query", old))[0].N
	if n != 1 || len(*notes) != 0 {
		t.Errorf("%d records have the old time, with the warnings %q", n, *notes)
	}
}

func TestAdviceOmitsWhatJSONOmitsAndThenTheLastIDs(t *testing.T) {
	type order struct {
		Chart                                 struct{ Open, Close float64 } `json:"-"`
		AID, BID, CID, DID, EID, FID, GID     string
		TradeID, ExecID, AskID, BidID, HoldID string
		NewID, OldID, PeerID, Last            string
		Price                                 float64
		Time                                  int64
	}
	db, _ := notingStore(t)
	orders, advice := paste[order](t, db)
	omitted := regexp.MustCompile(`"([\w.]+)": "-", // omitted`).ReplaceAllString(advice, "<$1>")
	names := regexp.MustCompile(`<.*>`).FindAllString(omitted, -1)
	if want := []string{"<Chart.Open>", "<Chart.Close>", "<PeerID>"}; !slices.Equal(names, want) {
		t.Errorf("the advice omits %v, want %v", names, want)
	}
	sent := order{TradeID: "T", Last: "L", Price: 2, Time: 1791817200123}
	if got := roundTrip(t, orders, sent); got[0] != sent {
		t.Errorf("got %+v, want %+v", got[0], sent)
	}
}

func TestRoundKeepsPrices(t *testing.T) {
	type fill struct {
		TS        time.Time
		Paid      float64  `ledger:"paid,scale=8,round,role=price"`
		Stop      *float32 `ledger:"stop_px,scale=2,round,null=min"`
		PriceDiff float64  `ledger:"price_diff,scale=2,round"`
		Rest      float64  `ledger:"rest,scale=8,round"`
		Limit     float64  `ledger:"limit,scale=8,round"`
	}
	db, notes := notingStore(t)
	fills, now := must(store.Ensure[fill](t.Context(), db, "s", store.Config{Capacity: 16})), time.Now()
	for want, f := range map[string]fill{
		"needs scale=10": {Paid: 1.2e-9}, "needs scale=12": {Paid: -1.23456789e-9}, "no scale": {Paid: 1e-30},
		"needs scale=3": {Stop: new(float32(0.001))}, "needs scale=9": {Paid: 9.12e-7}, "fill.Limit": {Limit: 1.2e-9},
		"fill.Rest": {Rest: 1.2e-9},
	} {
		f.TS = now
		_, err := fills.Append(t.Context(), []fill{f})
		wantText(t, err, schema.ErrRange, want)
	}
	for _, f := range []fill{{Paid: 1.23456789e-5, Rest: 5.5e-17}, {}, {PriceDiff: 5.5e-17}, {Rest: 1.2e-8}} {
		f.TS = now
		must(fills.Append(t.Context(), []fill{f, f}))
	}
	if len(*notes) > 0 {
		t.Errorf("the warnings are %q", *notes)
	}
}

// milliTime reads only times with three decimals.
type milliTime struct{ t time.Time }

const milliLayout = "2006-01-02T15:04:05.000Z07:00"

func (m milliTime) MarshalText() ([]byte, error) { return m.t.AppendFormat(nil, milliLayout), nil }

func (m *milliTime) UnmarshalText(text []byte) (err error) {
	m.t, err = time.Parse(milliLayout, string(text))
	return err
}

func TestTimeWithFixedDecimalsReadsBack(t *testing.T) {
	type event struct {
		At milliTime `ledger:"ts"`
		N  int
	}
	db, _ := notingStore(t)
	events := must(store.Ensure[event](t.Context(), db, "s", store.Config{Capacity: 16}))
	var sent []event
	for _, ms := range []int{0, 100, 120, 123} {
		sent = append(sent, event{milliTime{time.UnixMilli(1791817200000 + int64(ms)).UTC()}, ms})
	}
	scanned := roundTrip(t, events, sent...)
	queried := must(store.Query[event](t.Context(), events.Stream(), "latest", report.Args{"by": "n"}))
	if !slices.Equal(scanned, sent) || !slices.Equal(queried, sent) {
		t.Errorf("the scan gives %v, and the query %v; want %v", scanned, queried, sent)
	}
}

func TestPastedTagsOfAnOrderWithItsFillAnswerQueries(t *testing.T) {
	type order struct {
		ID                                              int64
		Product, TradingSymbol, TransactionType, Status string
		Price, Quantity, FilledQuantity                 float64
	}
	type execution struct {
		order
		Time            time.Time
		LastPx, LastQty float64
	}
	db, notes := notingStore(t)
	executions, advice := paste[execution](t, db)
	placed := execution{order: order{1, "CASH", "ACME", "SELL", "OPEN", 10, 5, 0}, Time: time.Now()}
	traded := placed
	traded.FilledQuantity, traded.LastPx, traded.LastQty = 2, 10.5, 2
	roundTrip(t, executions, placed, traded)
	type state struct {
		Sym                  string
		Px, Qty, Open, AvgPx float64
	}
	type position struct {
		Sym      string
		Quantity float64
	}
	states := must(store.Query[state](t.Context(), executions.Stream(), "orders", nil))
	positions := must(store.Query[position](t.Context(), executions.Stream(), "positions", nil))
	if !slices.Equal(states, []state{{"ACME", 10, 5, 3, 10.5}}) || !slices.Equal(positions, []position{{"ACME", -2}}) {
		t.Errorf("the orders are %v and the positions %v, with the advice\n%s", states, positions, advice)
	}
	if len(*notes) > 0 || !strings.Contains(advice, "rounds to 10 decimals, up to 9.2e8") {
		t.Errorf("the warnings are %q, with the advice\n%s", *notes, advice)
	}
}

func TestRefusalNamesTheTagThatFits(t *testing.T) {
	type fill struct {
		Time, Cost           float64
		Price, Size, OrderID string
	}
	db, notes := notingStore(t)
	fills, _ := paste[fill](t, db)
	for want, f := range map[string]fill{
		"needs scale=9,": {Price: "1650000000"}, "needs scale=13,": {Price: "0.0000000012345"},
		"needs scale=8,": {Size: "12000000000"}, "needs scale=7,": {Cost: 123456789012.34567},
		"the tag dict does": {Size: "12000000000.0123456789"}, "the tag dict holds": {OrderID: strings.Repeat("i", 90)},
	} {
		f.Time = 1791817200
		_, err := fills.Append(t.Context(), []fill{f})
		wantText(t, err, schema.ErrRange, want)
	}
	for _, at := range []float64{1791817200.880234, 1791817200.8802345} {
		must(fills.Append(t.Context(), []fill{{Time: at}, {Time: at}}))
		if len(*notes) > 0 {
			t.Errorf("after the time %f the warnings are %q", at, *notes)
		}
	}
}

func TestPastedTagsStoreHashesAndAverages(t *testing.T) {
	type fill struct {
		Time                            int64
		OrderID, MakerAddress, AvgPrice string
	}
	db, _ := notingStore(t)
	fills, _ := paste[fill](t, db)
	sent := fill{1791817200123, "0x" + strings.Repeat("ab", 32), "0x" + strings.Repeat("cd", 20), "1.333333333333333"}
	if got := roundTrip(t, fills, sent); got[0] != sent {
		t.Errorf("got %+v, want %+v", got[0], sent)
	}
}
