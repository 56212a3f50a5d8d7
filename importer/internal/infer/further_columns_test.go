package infer

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/testkit/longtest"
)

// A fill is a row of a right file.
type fill struct {
	number int
	at     time.Time
	symbol string
	isSale bool
	qty    int
	px     float64
}

// A further column changes no holding. It has one of its usual names, or a name that says nothing.
type further struct {
	names []string
	cell  func(fill) string
}

func oneOfThese[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func furtherColumns(r *rand.Rand, hasClock bool) []further {
	words := func(choices ...string) func(fill) string {
		return func(fill) string { return oneOfThese(r, choices...) }
	}
	decimal := func(v float64) string { return strconv.FormatFloat(v, 'f', 2, 64) }
	code := func() string { return fmt.Sprintf("%c%d", 'A'+r.IntN(26), r.IntN(10)) }
	start, step := 1+r.IntN(9000), 1+r.IntN(500)
	return []further{
		{[]string{"Row", "No", "Line"}, func(f fill) string { return strconv.Itoa(f.number + 100) }},
		{[]string{"Ticket", "Trade ID", "id"}, func(f fill) string { return strconv.Itoa(f.number + 101) }},
		{[]string{"seq", "Match", "Order ID"}, func(f fill) string { return strconv.Itoa(start + f.number/2*step) }},
		{[]string{"Nonce", "Block"}, func(fill) string { return strconv.Itoa(r.IntN(1 << 30)) }},
		{[]string{"Hash", "Reference"}, func(fill) string { return fmt.Sprintf("%016x", r.Uint64()) }},
		{[]string{"Leverage", "Tier", "Remaining Days"}, words("1", "2", "5", "10", "20")},
		{[]string{"PnL", "Balance", "Cash", "Remaining Cash"}, func(fill) string { return decimal(r.Float64() * 1e5) }},
		{[]string{"Mark Price", "Close Price", "Local Price"}, func(f fill) string { return decimal(f.px + r.Float64()) }},
		{[]string{"Total", "Amount"}, func(f fill) string { return decimal(f.px * float64(f.qty)) }},
		oneOfThese(r, // a commission beside a rate may be in either currency
			further{[]string{"Exchange Rate", "Vekslingskurs"}, words("", "", "", "0.68")},
			further{[]string{"Commission"}, func(fill) string { return decimal(1 + r.Float64()) }}),
		{[]string{"Coffee", "Sentiment", "Syntax", "Community", "Strikeouts", "Paid"}, words("0.5", "1.5", "2.25")},
		{[]string{"Venue", "Exchange", "Route"}, words("NYSE", "ARCA", "BATS")},
		{[]string{"Liquidity", "Code"}, words("M", "T")},
		{[]string{"Order Type", "Type"}, words("Limit", "Market")},
		{[]string{"Desk", "Tag"}, words("K1", "K2", "H1", "Q3")},
		{[]string{"Is Maker", "Auto"}, words("true", "false")},
		{[]string{"Note", "Comment"}, words("", "", "hedge 2 of 3", "as planned", "see mail")},
		{[]string{"Name", "Description"}, func(f fill) string { return f.symbol + " Holdings" }},
		{[]string{"Settlement Date", "Booked"}, func(f fill) string { return f.at.AddDate(0, 0, 2).Format(time.DateOnly) }},
		{[]string{"Invoice"}, func(f fill) string {
			return f.at.AddDate(0, 0, -f.at.Day()+1).AddDate(0, 1, -1).Format(time.DateOnly)
		}},
		{[]string{"Due", "Reviewed"}, func(f fill) string { return f.at.AddDate(0, 0, r.IntN(400)).Format(time.DateOnly) }},
		{[]string{"Score", "Benchmark"}, func(f fill) string { return decimal(f.px * (0.6 + r.Float64())) }},
		{[]string{"Flags", "Count"}, func(fill) string { return strconv.Itoa(r.IntN(300)) }},
		{[]string{"Delta", "Change"}, func(fill) string { return decimal(r.NormFloat64() * 50) }},
		{[]string{"Class", "Grade"}, words(string(rune('D'+r.IntN(10))), string(rune('T'+r.IntN(6))))},
		{[]string{"Parent ID", "Link ID"}, func(fill) string { return oneOfThese(r, "", "", strconv.Itoa(1e4+r.IntN(1e4))) }},
		{[]string{"Mood", "Setup"}, words("Calm", "Nervous", "Greedy")},
		{[]string{"Source"}, words("Web", "Mobile")},
		{[]string{"Terminal", "session_id"}, words("4711", "5120")},
		{[]string{"Gateway", "Step"}, words("A", "E", "D")},
		// These look like the terms of a contract, or like a time of day.
		{[]string{"Capacity", "Role"}, func(f fill) string { return []string{"C", "P", "A"}[f.number%3] }},
		{[]string{"Booth", "Cell"}, words(code(), code(), code(), code())},
		{[]string{"Month", "Billed"}, func(f fill) string { return f.at.Format("Jan 2006") }},
		{[]string{"Target Price", "Alert Price"}, func(f fill) string { return strconv.Itoa(int(f.px) + r.IntN(9)) }},
		{[]string{"Lot Size", "Margin"}, words("50", "100", "250")},
		{[]string{"Latency", "Waited"}, func(f fill) string {
			if !hasClock { // only the user can tell this from the time of the trade
				return ""
			}
			return fmt.Sprintf("%02d:%02d", r.IntN(24), r.IntN(60))
		}},
		{[]string{"Period"}, func(f fill) string { return f.at.Format("2006-01") }},
		{[]string{"Updated"}, func(f fill) string {
			return f.at.Add(time.Duration(r.IntN(1e4)) * time.Second).Format(time.RFC3339)
		}},
	}
}

// rightFile returns a list of trades with up to six further columns, all in any order.
func rightFile(r *rand.Rand) string {
	layout := oneOfThese(r, time.RFC3339, time.RFC3339, time.DateOnly)
	columns := []further{
		{[]string{"Trade Time"}, func(f fill) string { return f.at.Format(layout) }},
		{[]string{"Symbol"}, func(f fill) string { return f.symbol }},
		{[]string{"Side"}, func(f fill) string { return map[bool]string{false: "Buy", true: "Sell"}[f.isSale] }},
		{[]string{"Qty"}, func(f fill) string { return strconv.Itoa(f.qty) }},
		{[]string{"Price"}, func(f fill) string { return strconv.FormatFloat(f.px, 'f', 2, 64) }},
	}
	others := furtherColumns(r, layout != time.DateOnly)
	for n, i := range r.Perm(len(others))[:1+r.IntN(6)] {
		c := others[i]
		if r.IntN(3) == 0 {
			c.names = []string{fmt.Sprintf("Zq%c", 'k'+n)}
		}
		columns = append(columns, c)
	}
	r.Shuffle(len(columns), func(i, j int) { columns[i], columns[j] = columns[j], columns[i] })
	line := func(cell func(further) string) string {
		var cells []string
		for _, c := range columns {
			cells = append(cells, cell(c))
		}
		return strings.Join(cells, ",")
	}
	lines := []string{line(func(c further) string { return oneOfThese(r, c.names...) })}
	at, symbols := time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC), 1+r.IntN(3)
	isInvestor, held := r.IntN(2) == 0, map[string]int{}
	for i := range oneOfThese(r, 4, 8, 20, 60) {
		at = at.Add(time.Duration(1+r.IntN(4000)) * time.Minute)
		k := r.IntN(symbols)
		f := fill{number: i, at: at, symbol: []string{"ACME", "BOLT", "CRUX"}[k], isSale: i > 2 && r.IntN(2) == 0,
			qty: 2 + r.IntN(400), px: []float64{41, 185, 9}[k] + float64(r.IntN(100))/100}
		if isInvestor { // who trades round lots at round prices, and sells only what is held
			f.qty, f.px = 100*(1+r.IntN(3)), float64(int(f.px)+r.IntN(4))
			f.isSale = f.isSale && f.qty <= held[f.symbol]
			held[f.symbol] += map[bool]int{false: f.qty, true: -f.qty}[f.isSale]
		}
		lines = append(lines, line(func(c further) string { return c.cell(f) }))
	}
	return strings.Join(lines, "\n")
}

// No doubt may rest on what a further column has by chance.
func TestFurtherColumnsRaiseNoQuestion(t *testing.T) {
	var given source.Settings
	given.Values.Zone = "UTC"
	for seed := range longtest.Pick[uint64](40, 400, 4000) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			file := rightFile(rand.New(rand.NewPCG(seed, 184)))
			m, questions := propose(t.Context(), profiled(t, file, given))
			questions = append(questions, check(t.Context(), m).questions...)
			if len(questions) > 0 {
				t.Fatalf("%.400s\ngives %s", file, questions[0].Text)
			}
			chosen := namesOf([]*column{m.time, m.sym, m.side, m.qty, m.px})
			isChosen := slices.Equal(chosen, []string{"Trade Time", "Symbol", "Side", "Qty", "Price"})
			if !isChosen || len(m.records) != strings.Count(file, "\n") {
				t.Errorf("%.400s\ngives %q, and %d records", file, chosen, len(m.records))
			}
		})
	}
}

// Each customer buys, and sells no more than that. However a file spells them, they are kept or asked about. Many rows
// are proof.
func TestCustomersAreKeptOrAskedAbout(t *testing.T) {
	for seed := range longtest.Pick[uint64](10, 100, 1000) {
		r := rand.New(rand.NewPCG(seed, 184))
		names := oneOfThese(r, []string{"K1", "K2"}, []string{"17", "8", "4200"}, []string{"Ada", "Bob", "Eve"})
		count, held := oneOfThese(r, 4, 6, 20, 120), map[string]int{}
		var rows []string
		for i := range count {
			name, side, qty := names[(i%2+i/4*r.IntN(3))%len(names)], "Buy", 2+r.IntN(400)
			if held[name] > 0 && r.IntN(2) == 0 {
				side, qty = "Sell", oneOfThese(r, held[name], 1+r.IntN(held[name]))
			}
			held[name] += map[string]int{"Buy": qty, "Sell": -qty}[side]
			rows = append(rows, fmt.Sprintf("A,%s,%d,9.%02d,%s", side, qty, r.IntN(100), name))
		}
		header := oneOfThese(r, "X", "Kunde", "Person", "member_id", "客户")
		file := trades(","+header, rows...)
		m, _ := propose(t.Context(), profiled(t, file, source.Settings{}))
		isAsked := checked(t, file, source.Settings{}) == "accounts="+header
		if !m.isStored(m.table.find(header)) || (count > 100 && !isAsked) {
			t.Errorf("seed %d: %.400s\ngives %q, and is asked about: %v", seed, file, m.Settings.Maps, isAsked)
		}
	}
}
