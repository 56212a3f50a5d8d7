package store_test

import (
	"slices"
	"testing"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type booking struct {
	TS      time.Time
	VenueTS time.Time
	Trade   uint64
	Px, Qty int64
	Side    uint8
	Ref     string `ledger:",char8"`
	Account string `ledger:",dict"`
	Desk    string `ledger:",dict"`
}

// bookings returns a stream with one record for each account. Ref is the account too, and Desk is the next one.
func bookings(t *testing.T, db *store.Store, name string, accounts ...string) *store.Stream {
	typed := must(store.Ensure[booking](t.Context(), db, name, store.Config{}))
	for i, account := range accounts {
		must(typed.Append(t.Context(), []booking{{TS: time.Unix(int64(i+1), 0), VenueTS: time.Unix(7, 0),
			Trade: uint64(i), Px: 1, Qty: 1, Ref: account, Account: account, Desk: accounts[(i+1)%len(accounts)]}}))
	}
	return typed.Stream()
}

// wantStrings compares the only field of each row.
func wantStrings[T any](t *testing.T, s *store.Stream, name string, args report.Args, text func(T) string,
	want []string) {
	t.Helper()
	rows, err := store.Query[T](t.Context(), s, name, args)
	var got []string
	for _, row := range rows {
		got = append(got, text(row))
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%s %v: got %q and %v, want %q", name, args, got, err, want)
	}
}

type (
	accountRow struct{ Account string }
	deskRow    struct{ Desk string }
	aliasRow   struct{ Who string }
	lastRow    struct {
		Last string `ledger:"last(account)"`
	}
)

func (r accountRow) text() string { return r.Account }
func (r deskRow) text() string    { return r.Desk }
func (r aliasRow) text() string   { return r.Who }
func (r lastRow) text() string    { return r.Last }

// The empty string is printed as 0 or (code 0), depending on the query and on the other strings of its field.
func TestQueriesKeepStringsAndCodesApart(t *testing.T) {
	for _, accounts := range [][]string{{"", "alice", "17"}, {"", "0", "17"}} {
		s := bookings(t, emptyStore(t), "s", accounts...)
		each := func(selected string) report.Args { return report.Args{"by": "trade", "select": selected} }
		wantStrings(t, s, "query", each("last(account)"), lastRow.text, accounts)
		wantStrings(t, s, "query", each("first(desk) as whom, last( account ) AS 'who'"), aliasRow.text, accounts)
		wantStrings(t, s, "query", each(`last(desk) as "who, else", last(account) as who , count()`), aliasRow.text, accounts)
		wantStrings(t, s, "query", each("last(ref) as desk"), deskRow.text, accounts)
		wantStrings(t, s, "query", report.Args{"by": "seq,account"}, accountRow.text, accounts)
		wantStrings(t, s, "latest", report.Args{"by": "trade"}, accountRow.text, accounts)
		wantStrings(t, s, "latest", report.Args{"by": "trade", "columns": "account"}, accountRow.text, accounts)
	}
}

func TestQueriesDoNotReadAnotherStreamsStringsInTheOwnDictionary(t *testing.T) {
	db := emptyStore(t)
	s := bookings(t, db, "s", "alice")
	bookings(t, db, "numbered", "17")
	bookings(t, db, "zero", "0")
	bookings(t, db, "empty", "", "bob")
	reconcile := report.Args{"right": "numbered", "key": "account"}
	wantStrings(t, s, "reconcile", reconcile, accountRow.text, []string{"alice", "17"})
	reconcile["right"] = "zero"
	_, err := store.Query[accountRow](t.Context(), s, "reconcile", reconcile)
	wantRefusal(t, err, report.ErrDictionary, "other stream")

	join := report.Args{"asof": "q=numbered", "select": "last(q.account) as account"}
	wantStrings(t, s, "query", join, accountRow.text, []string{"17"})
	join["asof"] = "q=empty"
	_, err = store.Query[accountRow](t.Context(), s, "query", join)
	wantRefusal(t, err, report.ErrDictionary, "other stream")
}

// A hundredths is a decimal type whose integer is not its value.
type hundredths int64

func (h *hundredths) UnmarshalText(text []byte) error {
	n, err := schema.ParseDecimal(string(text), schema.I64, 2)
	*h = hundredths(n)
	return err
}

func TestNamedIntegersNeedAScaleForComputedColumns(t *testing.T) {
	type scaled struct {
		Close hundredths `ledger:",scale=2"`
	}
	s, args := bookings(t, emptyStore(t), "s", "alice"), report.Args{"every": "1m", "role": "symbol="}
	_, err := store.Query[struct{ Close hundredths }](t.Context(), s, "candles", args)
	wantRefusal(t, err, stream.ErrSchemaMismatch, "needs a scale")
	if got := must(store.Query[scaled](t.Context(), s, "candles", args)); got[0].Close != 100 {
		t.Errorf("got %v", got)
	}
}

func TestQueriedTimesHaveTheUnitOfTheTag(t *testing.T) {
	type times struct {
		Own   int64 `ledger:"max(ts),unit=ms"`
		Venue int64 `ledger:"max(venue_ts),unit=ms"`
	}
	s := bookings(t, emptyStore(t), "s", "alice")
	got := must(store.Query[times](t.Context(), s, "query", report.Args{"select": "max(ts), max(venue_ts)"}))
	if got[0] != (times{1000, 7000}) {
		t.Errorf("got %v", got)
	}
}
