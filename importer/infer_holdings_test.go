package importer_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/schema"
	"example.com/ledger/store"
)

// quantities returns the holdings that are not 0, by symbol.
func (s site) quantities() map[string]int {
	held := map[string]int{}
	if s.count() == 0 {
		return held
	}
	for line := range strings.Lines(s.stored("side qty sym")) {
		parts := strings.SplitN(strings.TrimSuffix(line, "\n"), " ", 4)
		held[parts[3]] += must(strconv.Atoi(parts[2])) * map[string]int{"buy": 1, "sell": -1}[parts[1]]
	}
	maps.DeleteFunc(held, func(_ string, quantity int) bool { return quantity == 0 })
	return held
}

// A broker writes made-up statements, and knows what they do to the holdings.
type broker struct {
	*rand.Rand
	isJSON, hasTypes, isSigned, quotesPrices, isNewestFirst bool

	held map[string]int
	day  int
}

// directions has the kinds of rows that change a holding without being trades.
var directions = map[string]string{"Stock Split": "in", "Transfer In": "in", "Transfer Out": "out", "Spin-off": "in",
	"Expired": "close", "Assigned": "close", "Redemption": "close", "Stock Dividend": "in", "Deposit": "in",
	"Einbuchung": "in", "MERGER PAYOUT OF ACME, INC": "out"}

// row returns the cells Type, Action, Symbol, Quantity, Price and Amount.
func (b *broker) row(isTrade bool) []string {
	symbol, quantity, price := anyOf(b.Rand, "ACME", "BOLT", "ACME 260320 P10"), 2+b.IntN(90), 20+b.IntN(10)
	text := strconv.Itoa
	if isTrade {
		side := anyOf(b.Rand, "Buy", "Sell")
		b.held[symbol] += quantity * map[string]int{"Buy": 1, "Sell": -1}[side]
		return []string{"Trade", side, symbol, text(quantity), text(price), text(quantity * price)}
	}
	switch b.IntN(6) {
	case 0:
		return []string{"Cash", anyOf(b.Rand, "Deposit", "Interest", "Transfer Out"), "", "", "", "500"}
	case 1:
		return []string{"Cash", "Dividend", symbol, anyOf(b.Rand, "", text(quantity)), "", "1.25"}
	}
	word := anyOf(b.Rand, slices.Sorted(maps.Keys(directions))...)
	if directions[word] == "close" && b.held[symbol] == 0 {
		word = "Spin-off"
	}
	change := map[string]int{"in": quantity, "out": -quantity, "close": -b.held[symbol]}[directions[word]]
	b.held[symbol] += change
	if !b.isSigned {
		change = max(change, -change)
	}
	return []string{"Delivery", word, symbol, text(change), map[bool]string{true: text(price)}[b.quotesPrices], ""}
}

func (b *broker) statement(rows int) string {
	header, first := []string{"Type", "Action", "Symbol", "Quantity", "Price", "Amount", "Time"}, 1
	if b.hasTypes {
		first = 0
	}
	var lines []string
	for i := range rows {
		b.day++
		isTrade := i < 2 || b.IntN(max(2, rows/8)) > 0
		cells := append(b.row(isTrade), strconv.Itoa(1780000000+600*b.day))[first:]
		line := `"` + strings.Join(cells, `","`) + `"`
		if b.isJSON {
			object := map[string]string{}
			for i, cell := range cells {
				object[header[first+i]] = cell
			}
			line = string(must(json.Marshal(object)))
		}
		lines = append(lines, line)
	}
	if b.isNewestFirst {
		slices.Reverse(lines)
	}
	if !b.isJSON {
		lines = slices.Insert(lines, 0, strings.Join(header[first:], ","))
	}
	return strings.Join(lines, "\n")
}

// changeFor returns the flag that stores the rows which a question names.
func changeFor(q *importing.Question) (flags []string) {
	for word, direction := range directions {
		value := strings.Replace(word, " PAYOUT OF ACME, INC", "*", 1)
		if strings.Contains(q.Text, strconv.Quote(word)) || strings.Contains(q.Text, strconv.Quote(value)) {
			flags = append(flags, "--change", "Action="+value+":"+direction)
		}
	}
	return flags
}

// The user answers only about the rows that a question names. Whenever an import succeeds, the stream must have the
// broker's quantities.
func TestEveryRowIsAccountedFor(t *testing.T) {
	longtest.Sequential(t)
	refusals := 0
	for seed := range longtest.Pick[uint64](6, 80, 2000) {
		r := rand.New(rand.NewPCG(seed, 167))
		coin := func() bool { return r.IntN(2) == 0 }
		b := &broker{r, coin(), coin(), coin(), coin(), coin(), map[string]int{}, 0}
		s := emptySite(t)
		s.createWith("sym:u32 side:u8 qty:i64 px:i64:2 import_map:u32",
			store.Config{Meanings: &schema.Meanings{Null: map[string]int64{"px": math.MinInt64}}})
		for month := range 3 {
			rows := 3 + r.IntN(12)
			if seed%20 == 19 && month == 1 {
				rows = 1500 // more than the rows that inference always keeps
			}
			file, o := b.statement(rows), importer.Options{}
			if coin() {
				o.Only = []string{"Action=Buy,Sell"}
			}
			refusals += s.importAnswering(o, file)
			maps.DeleteFunc(b.held, func(_ string, quantity int) bool { return quantity == 0 })
			if got := s.quantities(); !maps.Equal(got, b.held) {
				t.Fatalf("seed %d, month %d: the stream holds %v, want %v, after\n%.2000s", seed, month, got, b.held, file)
			}
		}
	}
	if refusals == 0 {
		t.Error("no statement has raised a question")
	}
}

// importAnswering returns the number of refusals.
func (s site) importAnswering(o importer.Options, file string) (refusals int) {
	for before := s.count(); ; refusals++ {
		_, err := s.infer(direct, o, file)
		if err == nil {
			return refusals
		}
		open, ok := errors.AsType[*importing.QuestionsError](err)
		if !ok || refusals > len(directions) || s.count() != before {
			s.Fatalf("%v\n%.2000s", err, file)
		}
		for _, q := range open.Questions {
			flags := changeFor(q)
			if flags == nil { // a dividend in cash that has a quantity, but no trade to compare its amount with
				flags = q.Answers[len(q.Answers)-1].Flags
			}
			answer(&o, flags...)
		}
	}
}

func TestChangesOfAHolding(t *testing.T) {
	const head = "Time,Action,Symbol,Quantity,Price\n"
	const opens = head + "1780000000,Sell,PUT,2,35\n1780000060,Buy,CALL,3,20\n"
	const expires = head + "1780000120,Expired,PUT,2,\n1780000120,Expired,CALL,3,0.01\n"
	const null = "-92233720368.54775808"
	for _, r := range []route{direct, served} {
		for change, want := range map[string]string{
			"close":      "PUT,buy,2," + null + " CALL,sell,3," + null,
			"close:at=0": "PUT,buy,2,0 CALL,sell,3,0",
			"out:at=1.5": "PUT,sell,2,1.5 CALL,sell,3,1.5",
			"signed":     "PUT,buy,2," + null + " CALL,buy,3," + null,
		} {
			s := emptySite(t)
			must(s.infer(r, importer.Options{Change: []string{"Action=Expired:" + change}}, opens))
			for range 2 {
				must(s.infer(r, importer.Options{}, expires))
			}
			if got := strings.Join(s.columns(ofTrade)[2:], " "); got != want {
				t.Errorf("%s by %s: stored %s, want %s", change, r, got, want)
			}
		}
	}
	_, err := emptySite(t).infer(direct, importer.Options{Change: []string{"Action=Expired:close"}},
		opens+"1780000120,Expired,PUT,5,")
	wantDoubt(t, opens, fmt.Sprint(err), "line 4: the row closes more than its account holds")
	s := emptySite(t)
	must(s.infer(direct, importer.Options{}, opens))
	wantDoubt(t, expires, s.doubts(importer.Options{}, expires), "first run: ledgerctl alter s --null px=min")
}

func TestSkipCoversOnlyTheKindsThatWereSeen(t *testing.T) {
	const head = "Time,Type,Sub Type,Side,Symbol,Quantity,Price\n"
	s := emptySite(t)
	for i, c := range []struct{ kind, skip, doubt string }{
		{"Renamed", "", `"Renamed"`},
		{"Renamed", "Type=Delivery", ""},
		{"Renamed", "", ""},
		{"Assignment", "", `"Assignment"`},
	} {
		file := fmt.Sprintf("%s178000000%d,Trade,Buy,Buy,A,1,9\n178000000%[2]d,Delivery,%s,,A,1,", head, i, c.kind)
		wantDoubt(t, file, s.doubts(importer.Options{Skip: strings.Fields(c.skip)}, file), c.doubt)
	}
}

func TestDatesWithARemark(t *testing.T) {
	const head = "Date,Action,Symbol,Quantity,Price\n"
	for _, c := range []struct{ format, late, stored string }{
		{"", "03/23/2026 as of 03/20/2026", "2026-03-23T00:00"},
		{"mdy", "03/02/2026 as of 03/01/2026", "2026-03-02T00:00"},
		{"%m/%d/%Y%*", "03/02/2026 (late)", "2026-03-02T00:00"},
		{"", "03/02/2026 (late)", ""},
		{"", "03/02/2026 at noon", ""},
	} {
		s, file := emptySite(t), head+"01/13/2026,Buy,A,1,9\n"+c.late+",Sell,A,1,9"
		_, err := s.infer(direct, importer.Options{Zone: "UTC", TimeFormat: c.format}, file)
		if c.stored == "" {
			wantDoubt(t, file, fmt.Sprint(err), "ends in %* ignores them")
		} else if err != nil || !strings.HasSuffix(s.stored(""), c.stored) {
			t.Errorf("%s\ngives %v", file, cmp.Or(err, errors.New("another date")))
		}
	}
}

func TestPaddedNames(t *testing.T) {
	const object = `{"time": 178000000%d, "symbol": %q, "account": %q, "side": %q, "qty": 1, "price": 9}` + "\n"
	for _, file := range []string{
		fmt.Sprintf(object, 0, "ACME", "K1", "buy") + fmt.Sprintf(object, 1, "ACME  ", "\tK1", "sell"),
		"time,symbol,account,side,qty,price\n1780000000,ACME,K1,buy,1,9\n1780000001,\" ACME\",K1\u00a0,sell,1,9",
	} {
		s := emptySite(t)
		must(s.infer(direct, importer.Options{}, file))
		if got := strings.Join(s.columns("sym account"), " "); got != "ACME,K1 ACME,K1" {
			t.Errorf("%s\nstores %q", file, got)
		}
	}
}
