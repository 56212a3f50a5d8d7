package fills

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// A history is a small stream, a filter, and what its fills must be.
type history struct {
	name   string
	fields string
	rows   string // separated by commas; a cell that is no number is a string
	holds  string
	where  string

	volume  string
	refusal string // a part of it, in place of the volume
	doubt   string // a part of the only doubt
}

func (h history) open(t *testing.T, memory int64) *Stream {
	s := schematest.Parse(h.fields)
	st := must(stream.Create(t.TempDir(), stream.Options{Schema: s, Durability: stream.Os}))
	names := dictionary.New(st.Info().ID)
	for row := range strings.SplitSeq(h.rows, ",") {
		record := make([]byte, s.Width())
		for i, cell := range strings.Fields(row) {
			value, err := strconv.ParseInt(cell, 10, 64)
			if err != nil {
				value = int64(must(names.Assign(s.Field(i).Name, cell)))
			}
			if err := s.PutBits(record, i, value); err != nil {
				t.Fatal(err)
			}
		}
		if _, _, err := st.Append(record); err != nil {
			t.Fatal(err)
		}
	}
	v := must(st.Snapshot())
	t.Cleanup(func() {
		if err := errors.Join(v.Close(), st.Close()); err != nil {
			t.Error(err)
		}
	})
	r, budget := roles.Resolve(nil, s, names, nil), query.NewBudget(nil, memory)
	r.HoldsFlag = h.holds
	return Open([]*stream.Snapshot{v}, r, Request{
		Begin: func() *query.Query { return query.From(v).Within(budget) }, Memory: budget,
		Strings:    func() (roles.Dictionary, error) { return names, nil },
		IsImported: func() bool { return false }, OnNote: func(string) {},
	})
}

// take returns the volume of the net fills, and the causes of their doubts.
func (h history) take(t *testing.T, memory int64) (volume string, causes []string, _ error) {
	ctx, s, where := t.Context(), h.open(t, memory), query.And()
	if h.where != "" {
		where = must(query.ParseWhere(s.Schema, h.where))
	}
	n, err := s.Take(ctx, Selection{Filter: where, Records: where}, Trades)
	if err != nil {
		return "", nil, err
	}
	log, q := s.NewLog(), s.Query().Where(n.Only(where))
	q.Amend(log.AmendmentOptions)
	result, err := q.Run(ctx, query.Sum(s.Field(roles.Quantity)))
	if err != nil {
		return "", nil, err
	}
	doubts, err := n.Doubts(ctx, q, n.Only(where), log, s.Field(roles.Price))
	for _, d := range doubts {
		causes = append(causes, d.Cause)
	}
	return result.At(0, 0).String(), causes, err
}

const (
	ofTrades  = "px:i32 qty:i32 trade:u64 flags:u32 sym:u8"
	ofEvents  = "px:i32 qty:i32 order_id:u32 kind:u32 sym:u8"
	ofStates  = "px:i32 qty:i32 order_id:u32 status:u32 sym:u8"
	ofTotals  = "px:i32 qty:i32 order_id:u32 filled:i32 sym:u8"
	ofReports = "last_px:i32 last_qty:i32 order_id:u32 cum_qty:i32 qty:i32 sym:u8"
)

var histories = []history{
	{name: "each fill counts", fields: ofTrades, rows: "10 3 1, 10 4 2", volume: "7"},
	{name: "a bust voids its trade", fields: ofTrades, rows: "10 3 1, 10 4 2, 10 3 1 512", volume: "4"},
	{name: "a correction replaces its trade", fields: ofTrades, rows: "10 3 1, 10 5 1 256", volume: "5"},
	{name: "a bust lacks its trade", fields: ofTrades, rows: "10 3 1, 10 4 2 512", volume: "3", doubt: "finds no trade"},

	{name: "only executions are fills", fields: ofEvents, rows: "10 9 1 limit, 10 4 1 execute, 10 2 0 print",
		volume: "6"},
	{name: "a filter lists the kinds", fields: ofEvents, rows: "10 9 1 7, 10 4 1 8", where: "kind == 8", volume: "4"},
	{name: "no kind is known as a trade", fields: ofEvents, rows: "10 9 1 7, 10 4 1 8", refusal: "kind:{VALUE"},
	{name: "events are declared as fills", fields: ofEvents, rows: "10 9 1 spot, 10 4 2 swap", holds: schema.HoldsFills,
		volume: "13"},

	{name: "each status means filled", fields: ofStates, rows: "10 3 1 FILLED, 10 4 2 FILLED", volume: "7"},
	{name: "a status is open", fields: ofStates, rows: "10 3 1 NEW, 10 3 1 FILLED", refusal: `"NEW"`},
	{name: "a status has no word", fields: ofStates, rows: "10 3 1 FILLED, 10 4 2 VOID", refusal: `"VOID"`},
	{name: "declared states", fields: ofStates, rows: "10 3 1 FILLED", holds: schema.HoldsOrders, refusal: "states"},
	{name: "quantities fit the totals", fields: ofTotals, rows: "10 3 1 3, 10 4 1 7", volume: "7"},
	{name: "quantities exceed a total", fields: ofTotals, rows: "10 7 1 3, 10 7 1 7", refusal: "states"},
	{name: "a bust fits its total", fields: ofTotals + " status:u32", rows: "10 3 1 3 0 FILLED, 10 4 2 4 0 BUSTED",
		refusal: `"BUSTED"`},
	{name: "a filter omits a cancelled order's fill", fields: ofTotals + " status:u32",
		rows: "10 3 1 3 0 FILLED, 10 9 2 4 0 CANCELED", where: "status == 1", refusal: "partly filled"},
	{name: "an order has no fill", fields: ofTotals, rows: "10 7 1 0, 10 3 2 3", refusal: "states"},

	{name: "reports", fields: ofReports, rows: "0 0 1 0 9, 10 3 1 3 9, 10 4 1 7 9", volume: "7"},
	{name: "a report is repeated", fields: ofReports, rows: "10 3 1 3 9, 10 3 1 3 9, 10 4 1 7 9", volume: "7"},
	{name: "a report is missing", fields: ofReports, rows: "10 3 1 3 9, 10 2 1 9 9", volume: "5", doubt: "order"},
}

func TestHistories(t *testing.T) {
	for _, h := range histories {
		t.Run(h.name, func(t *testing.T) {
			volume, causes, err := h.take(t, 64<<20)
			if h.refusal != "" {
				if !errors.Is(err, query.ErrInvalid) || !strings.Contains(err.Error(), h.refusal) {
					t.Fatalf("got %s, %v; want a refusal with %s", volume, err, h.refusal)
				}
				return
			}
			isDoubtRight := (len(causes) == 0) == (h.doubt == "") && strings.Contains(strings.Join(causes, ""), h.doubt)
			if err != nil || volume != h.volume || !isDoubtRight {
				t.Errorf("got %s, %q, %v; want %s, %q", volume, causes, err, h.volume, h.doubt)
			}
		})
	}
}

func TestCheckWithoutMemoryFails(t *testing.T) {
	var rows []string
	for order := range 40_000 {
		rows = append(rows, "10 7 "+strconv.Itoa(order*order%1_000_000_007)+" 7")
	}
	h := history{fields: ofTotals, rows: strings.Join(append(rows, rows[0]), ",")}
	if volume, _, err := h.take(t, 256<<10); !errors.Is(err, query.ErrMemory) && !errors.Is(err, query.ErrInvalid) {
		t.Errorf("got %s, %v", volume, err)
	}
}
