package query

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
)

// referencedTrade returns the records of trade n, the fills among them that count, and an amendment that names it in
// one of the indirect ways.
func referencedTrade(r *rand.Rand, n, day int) (records, fills []shapes.Execution, amendment shapes.Execution) {
	fill := shapes.Execution{TS: int64(day*1000 + n), Day: uint32(day), Px: 1, Qty: 1 + r.Int64N(9),
		Kind: shapes.Execute, Exec: id40("7:T%04d", n), Order: id40("O%d", n), Session: 1, Account: 1,
		Sym: 1 + r.Uint32N(3), Side: shapes.Buy}
	amendment = fill
	amendment.Flags = pickOne[uint32](r, shapes.FlagBust, shapes.FlagCorrect)
	duplicate := fill
	duplicate.Kind, duplicate.Flags, duplicate.Session = shapes.Memo, shapes.FlagReplay|captureFlag, 2
	duplicate.Exec, duplicate.Ref, duplicate.Prior = id40("C%d", n), id40("R%d", n), fill.Exec
	duplicate.Order = pickOne(r, fill.Order, id40("P%d", n), id40(""))
	way := r.IntN(5)
	if way == 0 {
		amendment.Ref = id40("T%04d", n)
		return []shapes.Execution{fill}, []shapes.Execution{fill}, amendment
	}
	amendment.Session, amendment.Order = 2, duplicate.Order
	amendment.Ref = pickOne(r, duplicate.Exec, duplicate.Ref)
	amendment.Flags |= captureFlag
	captured := duplicate
	captured.Kind, captured.Flags, captured.Prior = shapes.Execute, captureFlag, id40("")
	records, fills = []shapes.Execution{fill, duplicate}, []shapes.Execution{fill}
	if way%2 == 0 {
		records, fills = []shapes.Execution{captured}, []shapes.Execution{captured}
	}
	if way > 2 { // a second side, and a cancel that has only an ID
		captured.Side, captured.Account, captured.Order = shapes.Sell, 2, pickOne(r, id40("S%d", n), id40(""))
		records, fills = append(records, captured), append(fills, captured)
		amendment.Flags, amendment.Side = shapes.FlagBust|captureFlag, shapes.NoSide
		amendment.Sym, amendment.Order = 0, id40("")
	}
	return records, fills, amendment
}

// indirectlyAmended returns daily logs of one segment each in random order, and their net fills.
func indirectlyAmended(r *rand.Rand, days int) (log, net []shapes.Execution) {
	const tradesPerDay = 16
	logs := make([][]shapes.Execution, days)
	for n := range days * tradesPerDay {
		day := n / tradesPerDay
		records, fills, amendment := referencedTrade(r, n, day)
		logs[day] = append(logs[day], records...)
		for step := 0; fills != nil && r.IntN(3) > step; step++ {
			day = min(day+r.IntN(3), days-1)
			amendment.Day, amendment.TS = uint32(day), int64(day*1000+900+step)
			amendment.Exec, amendment.Px = id40("7:A%d-%04d", step, n), int64(2+step)
			logs[day] = append(logs[day], amendment)
			fills[0].Px = amendment.Px
			if amendment.Flags&shapes.FlagBust != 0 {
				fills = nil
			}
			amendment.Ref = pickOne(r, amendment.Ref, amendment.Exec)
			if amendment.Order != id40("") && r.IntN(2) == 0 {
				amendment.Ref = id40("A%d-%04d", step, n)
			}
			amendment.Flags ^= pickOne[uint32](r, 0, shapes.FlagBust|shapes.FlagCorrect)
		}
		net = append(net, fills...)
	}
	for _, day := range r.Perm(days) {
		event := shapes.Execution{TS: int64(day * 1000), Day: uint32(day), Kind: shapes.New}
		log = slices.Concat(log, logs[day], slices.Repeat([]shapes.Execution{event}, 128-len(logs[day])))
	}
	return log, net
}

func TestIndirectReferencesInEveryScope(t *testing.T) {
	fillsOf := func(q *Query) (fills []string) {
		r := orPanic(q.Where(Eq("kind", int(shapes.Execute))).By("ts", "account").Run(t.Context(), Sum("px")))
		for i := range r.Len() {
			fills = append(fills, fmt.Sprint(r.At(i, 0), r.At(i, 1), r.At(i, 2)))
		}
		return fills
	}
	for seed := range longtest.Pick[uint64](1, 6, 60) {
		log, net := indirectlyAmended(rand.New(rand.NewPCG(seed, 68)), 14)
		stored, model := executionsOf(t, log), executionsOf(t, net)
		scopes := []Pred{{}, Eq("sym", 1), Eq("session", 1), Eq("session", 2), Eq("account", 2), Gt("px", 1),
			Eq("side", int(shapes.Buy))}
		for _, day := range []int{0, 3, 9, 13} {
			n := day * 16
			scopes = append(scopes, Eq("day", day), Between("ts", day*1000, day*1000+500),
				And(Eq("day", day), Eq("session", 1)), And(Eq("day", day), Eq("sym", 2)),
				Eq("order", fmt.Sprint("O", n)), Eq("exec", fmt.Sprintf("7:T%04d", n)))
		}
		for _, where := range scopes {
			got, want := fillsOf(stored().Where(where).Amend(AmendmentOptions{})), fillsOf(model().Where(where))
			if !slices.Equal(got, want) {
				t.Fatalf("seed %d, where %v:\n got %q\nwant %q", seed, where, got, want)
			}
		}
	}
}
