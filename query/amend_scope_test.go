package query

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
)

// Corrections move fills between many accounts, so that most amendments are passed over.
func TestRareValuesMatchNaiveFills(t *testing.T) {
	longtest.Sequential(t)
	const accounts = 24
	fillsOf := func(q *Query) (cells []string) {
		r := orPanic(q.By("ts", "side").Run(t.Context(), Count(), Sum("px"), Sum("qty")))
		for i := range r.Len() * len(r.Columns) {
			cells = append(cells, r.At(i/len(r.Columns), i%len(r.Columns)).String())
		}
		return cells
	}
	for seed := range longtest.Pick[uint64](1, 2, 30) {
		r := rand.New(rand.NewPCG(seed, 72))
		log := dailyExecutions(r, 6)
		for i := range log {
			log[i].Account = r.Uint32N(accounts)
		}
		stored, model := executionsOf(t, log), executionsOf(t, naiveFills(log)...)
		for account := range accounts {
			narrower := pickOne(r, Pred{}, Pred{}, Lt("day", 3), Eq("sym", 1), Gt("px", 2), Eq("flags", 0))
			where := And(Eq("account", account), narrower)
			got, want := fillsOf(stored().Where(where).Amend(AmendmentOptions{})), fillsOf(model().Where(where))
			if !slices.Equal(got, want) {
				t.Fatalf("seed %d, where %v:\n got %s\nwant %s", seed, where, got, want)
			}
		}
	}
}

func TestOtherAccountsAmendmentsArePassedOver(t *testing.T) {
	var log []shapes.Execution
	for account := uint32(1); account <= 20; account++ {
		fill := shapes.Execution{Kind: shapes.Execute, Qty: 1, Account: account, Exec: id40("E%d", account)}
		correction := shapes.Execution{Kind: shapes.Execute, Qty: 5, Account: account, Exec: id40("C%d", account),
			Ref: fill.Exec, Flags: shapes.FlagCorrect}
		log = append(log, fill, correction)
	}
	examined := 0
	o := AmendmentOptions{OnAmendment: func(Amendment) { examined++ }}
	r := orPanic(executionsOf(t, log)().Where(Eq("account", 7)).Amend(o).Run(t.Context(), Sum("qty")))
	if qty, _ := r.At(0, 0).Int64(); qty != 5 || examined != 1 {
		t.Errorf("quantity %d after %d amendments", qty, examined)
	}
}

// The sale of day 1 has the IDs of the cancel, which names the order of day 2's purchase.
func TestCancelFindsBothSidesAmongDailyIDs(t *testing.T) {
	older := shapes.Execution{TS: 10, Day: 1, Qty: 1, Account: 6, Kind: shapes.Execute, Side: shapes.Sell,
		Exec: id40("T"), Order: id40("O1"), Flags: captureFlag}
	bought := older
	bought.TS, bought.Day, bought.Qty, bought.Account, bought.Side = 20, 2, 10, 7, shapes.Buy
	sold, cancel := bought, bought
	sold.Account, sold.Side, sold.Order = 8, shapes.Sell, id40("O2")
	cancel.Side, cancel.Exec, cancel.Ref = shapes.NoSide, id40("C"), bought.Exec
	cancel.Flags |= shapes.FlagBust
	unrelated := shapes.Execution{TS: 11, Day: 1, Account: 9, Kind: shapes.Execute, Ref: id40("X"),
		Flags: shapes.FlagBust}
	stored := executionsOf(t, []shapes.Execution{older, unrelated, bought, sold, cancel})
	for _, where := range []Pred{{}, In("account", 6, 8), Eq("side", int(shapes.Sell))} {
		r := orPanic(stored().Where(where).Amend(AmendmentOptions{}).Run(t.Context(), Sum("qty")))
		if qty, _ := r.At(0, 0).Int64(); qty != 1 {
			t.Errorf("where %v: quantity %d", where, qty)
		}
	}
}

func TestSelectedRivalIsAmbiguous(t *testing.T) {
	older := shapes.Execution{TS: 10, Day: 1, Session: 2, Account: 6, Kind: shapes.Execute, Exec: id40("E"),
		Order: id40("O")}
	rival, bust := older, older
	rival.TS, rival.Day, rival.Session, rival.Account = 20, 2, 1, 7
	bust.TS, bust.Day, bust.Exec, bust.Ref, bust.Flags = 30, 3, id40("B"), older.Exec, shapes.FlagBust
	stored := executionsOf(t, []shapes.Execution{older, rival, bust})
	for _, where := range []Pred{{}, Eq("account", 7), Eq("day", 2)} {
		ambiguous := false
		o := AmendmentOptions{OnAmendment: func(a Amendment) { ambiguous = a.Ambiguous }}
		orPanic(stored().Where(where).Amend(o).Run(t.Context(), Count()))
		if !ambiguous {
			t.Errorf("where %v: no doubt", where)
		}
	}
}

// The periods have more than lookedUpMax records, of which a symbol has few. Some corrections come after the period,
// and some of those move a fill to another symbol.
func TestOneSymbolOfAPeriodMatchesNaiveFills(t *testing.T) {
	const symbols, records = 8, lookedUpMax + 2000
	r := rand.New(rand.NewPCG(1, 88))
	log := make([]shapes.Execution, records)
	for i := range log {
		log[i] = shapes.Execution{TS: int64(i), Kind: shapes.Execute, Px: 1 + r.Int64N(9), Qty: 1 + r.Int64N(9),
			Sym: 1 + r.Uint32N(symbols), Day: uint32(i / 3000), Exec: id40("E%d", i), Order: id40("O%d", i)}
		if i%32 != 31 {
			continue
		}
		fill := log[r.IntN(i)/2*2]
		log[i].Ref, log[i].Order, log[i].Flags = fill.Exec, fill.Order, shapes.FlagCorrect
		if log[i].Day > fill.Day || r.IntN(4) > 0 {
			log[i].Sym = fill.Sym
		}
	}
	stored, model := executionsOf(t, log), executionsOf(t, naiveFills(log)...)
	sums := func(q *Query) string {
		result := orPanic(q.Run(t.Context(), Count(), Sum("qty"), Sum("px")))
		return fmt.Sprint(result.At(0, 0), result.At(0, 1), result.At(0, 2))
	}
	for sym := 1; sym <= symbols; sym++ {
		for _, period := range []Pred{Ge("ts", 1500), Lt("ts", lookedUpMax+200), Between("ts", 3000, 3500),
			Lt("ts", 600), Between("ts", 100, 900)} {
			where := And(Eq("sym", sym), period)
			got, want := sums(stored().Where(where).Amend(AmendmentOptions{})), sums(model().Where(where))
			if got != want {
				t.Errorf("%v: %s, want %s", where, got, want)
			}
		}
	}
}
