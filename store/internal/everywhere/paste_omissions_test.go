package everywhere

import (
	"errors"
	"go/parser"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// wantNotes requires one warning for each text, and no other.
func wantNotes(t *testing.T, notes []string, texts ...string) {
	t.Helper()
	if !slices.EqualFunc(notes, texts, strings.Contains) {
		t.Errorf("the warnings are %q, want %q", notes, texts)
	}
}

func TestUnlistedFieldsLoseNoValue(t *testing.T) {
	type terms struct{ Size, Stop int }
	type order struct {
		terms
		At    time.Time
		Paper struct{ Ticker, Venue string }
		Legs  struct{ Near, Far int }
		Raw   []byte `ledger:"-"`
		cache int    //nolint:unused // Ensure must name this field
		_     int
	}
	tags := map[string]string{"At": "ts", "Size": "qty", "Paper.Ticker": "sym,dict", "Legs": "-"}
	for range 2 { // as a test does that starts its program twice
		must(0, store.Register[order](tags))
		db, _ := notingStore(t)
		_, err := store.Ensure[order](t.Context(), db, "s", store.Config{Capacity: 16})
		for _, path := range []string{"terms.Stop", "Paper.Venue", "cache"} {
			wantText(t, err, schema.ErrSchema, path)
		}
		type earlier struct {
			TS  time.Time
			Sym string `ledger:"sym,dict"`
			Qty int
		}
		must(store.Ensure[earlier](t.Context(), db, "s", store.Config{Capacity: 16}))
		orders := must(store.Ensure[order](t.Context(), db, "s", store.Config{}))
		listed := order{At: time.Now(), Raw: []byte("left out")}
		must(orders.Append(t.Context(), []order{listed}))
		unlisted := order{At: time.Now(), Stop: 950}
		wantText(t, failure(orders.Append(t.Context(), []order{listed, unlisted})), schema.ErrRange, "record 1: order.terms.Stop")
	}
}

func TestAdviceListsEveryFieldOnce(t *testing.T) {
	type order struct {
		ID, Note string
		Price    float64
	}
	type fill struct{ Note string }
	type execution struct {
		sync.RWMutex
		order
		fill
		ID      string
		Time    time.Time
		Raw     []byte `ledger:"-"`
		price   float64
		doneQty float64
		updated time.Time
		book    map[string]int
	}
	db, notes := notingStore(t)
	executions, advice := paste[execution](t, db)
	call := advice[strings.Index(advice, "store.Register") : strings.Index(advice, "})")+2]
	if _, err := parser.ParseExpr(call); err != nil {
		t.Errorf("%v in\n%s", err, call)
	}
	var paths []string
	for _, m := range regexp.MustCompile(`\t"([\w.]+)": "`).FindAllStringSubmatch(call, -1) {
		paths = append(paths, m[1])
	}
	const want = "order.ID order.Note Price fill.Note ID Time doneQty updated book RWMutex Raw price"
	if strings.Join(paths, " ") != want {
		t.Errorf("the advice lists %v, want %s", paths, want)
	}
	now := time.Now().UTC()
	sent := []execution{{order: order{"A", "x", 2}, fill: fill{"y"}, ID: "E", Time: now, price: 1, doneQty: 60}}
	must(executions.Append(t.Context(), sent))
	for read, err := range executions.Scan(t.Context(), store.ScanRequest{}) {
		got := &must(read, err)[0]
		isWhole := got.order == sent[0].order && got.fill == sent[0].fill && got.ID == "E" && got.doneQty == 60
		if !isWhole || got.price != 0 || got.Raw != nil || got.book != nil || !got.updated.IsZero() {
			t.Errorf("got %+v", got)
		}
	}
	wantNotes(t, *notes)
}

// placedOrder is embedded by types that name the amounts of an order in different ways.
type placedOrder struct {
	ID, Symbol, Side, Status string
	Price                    float64
	Time                     time.Time
}

// wantFortyOpen pastes the advice for the states of an order for 100, of which 60 are filled.
func wantFortyOpen[T any](t *testing.T, states ...T) {
	t.Helper()
	db, _ := notingStore(t)
	orders, advice := paste[T](t, db)
	roundTrip(t, orders, states...)
	type state struct{ Qty, Filled, Open float64 }
	got, err := store.Query[state](t.Context(), orders.Stream(), "orders", nil)
	if !slices.Equal(got, []state{{100, 60, 40}}) || strings.Contains(advice, "If this is an order") {
		t.Errorf("the orders are %v, %v, with the advice\n%s", got, err, advice)
	}
}

func TestAdviceStatesTheAmountsOfAnOrder(t *testing.T) {
	placed := placedOrder{"A", "ACME", "BUY", "OPEN", 10, time.Now()}
	type execution struct {
		placedOrder
		Amount, LastPx, LastQty, CumQty float64
	}
	wantFortyOpen(t, execution{placed, 100, 0, 0, 0}, execution{placed, 100, 10, 60, 60})
	type remaining struct {
		placedOrder
		Size, RemainingSize string
	}
	wantFortyOpen(t, remaining{placed, "100", "100"}, remaining{placed, "100", "40"})
	type executed struct {
		placedOrder
		OrigQuantity, ExecutedQuantity float64
	}
	wantFortyOpen(t, executed{placed, 100, 0}, executed{placed, 100, 25}, executed{placed, 100, 60})
	type amounts struct {
		placedOrder
		Amount, AmountFilled float64
	}
	wantFortyOpen(t, amounts{placed, 100, 0}, amounts{placed, 100, 60})
	type money struct {
		ID, Symbol, Side, State                 string
		Price, FilledAmount, Volume, FilledSize float64
		Time                                    time.Time
	}
	wantFortyOpen(t, money{"A", "ACME", "BUY", "open", 10, 600, 100, 60, time.Now()})
}

func TestAdviceKeepsTheStateAndAsksForAmounts(t *testing.T) {
	type order struct {
		Time                                           time.Time
		A, B, C, D, E, F, G, H, I, J, K, L, M, N, O, P int
		ID, State                                      string
	}
	db, _ := notingStore(t)
	orders, advice := paste[order](t, db)
	got := roundTrip(t, orders, order{Time: time.Now(), ID: "A", State: "open"})[0]
	asks := strings.Contains(advice, "add role=order_quantity") && strings.Contains(advice, "role=filled or role=leaves")
	if got.ID != "A" || got.State != "open" || !asks {
		t.Errorf("got %+v, with the advice\n%s", got, advice)
	}
}

func TestAdviceTakesNoMachineryForAStatus(t *testing.T) {
	type message struct {
		state                 struct{ info *int }
		Time                  time.Time
		OrderID, Symbol, Side string
		Price, Qty            float64
	}
	db, _ := notingStore(t)
	messages, advice := paste[message](t, db)
	got := roundTrip(t, messages, message{Time: time.Now(), OrderID: "A"})[0]
	if got.OrderID != "A" || got.state.info != nil || strings.Contains(advice, "If this is an order") {
		t.Errorf("got %+v, with the advice\n%s", got, advice)
	}
}

func TestPositionsRefuseAnOmittedStatus(t *testing.T) {
	type Trade struct {
		TS          time.Time
		OrderID     int
		Sym         string `ledger:"sym,dict"`
		Side        string `ledger:"side,dict"`
		Price, Size int
	}
	type order struct {
		Trade
		Status string `ledger:"-"`
	}
	type message struct {
		Trade
		state struct{ n int }
	}
	type later struct {
		Trade
		Status string `ledger:"status,dict"`
	}
	trade := Trade{time.Now(), 1, "ACME", "BUY", 10, 5}
	db, notes := notingStore(t)
	messages := must(store.Ensure[message](t.Context(), db, "messages", store.Config{Capacity: 16}))
	roundTrip(t, messages, message{trade, struct{ n int }{1}})
	wantPosition(t, messages.Stream(), 5)
	fills := must(store.Ensure[order](t.Context(), db, "fills",
		store.Config{Capacity: 16, Meanings: &schema.Meanings{Holds: schema.HoldsFills}}))
	roundTrip(t, fills, order{trade, "FILLED"})
	wantPosition(t, fills.Stream(), 5)
	wantNotes(t, *notes)

	orders := must(store.Ensure[order](t.Context(), db, "orders", store.Config{Capacity: 16}))
	roundTrip(t, orders, order{trade, "NEW"}, order{trade, "FILLED"})
	reader := must(db.Open(t.Context(), "orders", store.OpenOptions{}))
	_, err := store.Query[struct{ Quantity float64 }](t.Context(), reader, "positions", nil)
	if _, isRefused := errors.AsType[*report.ArgumentError](err); !isRefused || !strings.Contains(err.Error(), "--holds") {
		t.Errorf("the positions give %v", err)
	}

	added := &schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: "status", Kind: schema.U32}}}}
	must(orders.Stream().Alter(t.Context(), stream.Change{Schema: added}))
	must(store.Ensure[later](t.Context(), db, "orders", store.Config{}))
	wantNotes(t, *notes, "--role status=status")
}

// quotient is a decimal type, which keeps its text.
type quotient struct{ text string }

func (q quotient) MarshalText() ([]byte, error) { return []byte(q.text), nil }

func (q *quotient) UnmarshalText(text []byte) error {
	q.text = string(text)
	return nil
}

func TestRoundOfDecimals(t *testing.T) {
	type fill struct {
		TS    time.Time
		Price string `ledger:"price,scale=2,round"`
		Size  string `ledger:"size,scale=2,round"`
	}
	db, notes := notingStore(t)
	fills := must(store.Ensure[fill](t.Context(), db, "s", store.Config{Capacity: 16}))
	var sent []fill
	for size := range strings.FieldsSeq("1.005 1.015 -1.005 -1.015 1.00500000000000000000001 2/3 1234e-3 99.999") {
		sent = append(sent, fill{time.Now(), "1", size})
	}
	var sizes []string
	for _, f := range roundTrip(t, fills, sent...) {
		sizes = append(sizes, f.Size)
	}
	if want := "1.00 1.02 -1.00 -1.02 1.01 0.67 1.23 100.00"; strings.Join(sizes, " ") != want {
		t.Errorf("the sizes are %v, want %s", sizes, want)
	}
	wantNotes(t, *notes)
	_, err := fills.Append(t.Context(), []fill{{time.Now(), "0.001", "1"}})
	wantText(t, err, schema.ErrRange, "rounded to 0", "needs scale=3")
	_, err = fills.Append(t.Context(), []fill{{time.Now(), "1", "99999999999999999999.001"}})
	wantError(t, err, schema.ErrRange)
	_, err = fills.Append(t.Context(), []fill{{time.Now(), "1", "-0.001"}})
	wantText(t, err, schema.ErrRange, "fill.Size", "needs scale=3")
}

func TestPastedTagsRoundNoPriceToZeroInSilence(t *testing.T) {
	type order struct {
		Time                 time.Time
		Size                 quotient
		Average, Entry, Rest float64
		ClientOrderID        string
	}
	db, notes := notingStore(t)
	orders, _ := paste[order](t, db)
	large, tenth := 1e6, 0.1
	sent := order{time.Now(), quotient{"0.0155949067034706465"}, 1.2e-9, 0, large + tenth + tenth - 1000000.2, "A"}
	if got := roundTrip(t, orders, sent)[0]; got.Size.text != "0.015594907" || got.Average != 1.2e-9 || got.Rest != 0 {
		t.Errorf("got %+v", got)
	}
	wantNotes(t, *notes)
	tiny := sent
	tiny.Entry = 1.2e-9
	wantText(t, failure(orders.Append(t.Context(), []order{tiny})), schema.ErrRange, "order.Entry")

	sent.ClientOrderID = strings.Repeat("i", 70)
	_, err := orders.Append(t.Context(), []order{sent})
	if err == nil || strings.Contains(err.Error(), "migrate") {
		t.Errorf("a long ID gives %v", err)
	}
}
