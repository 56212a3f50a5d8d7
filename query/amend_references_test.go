package query

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
)

const captureFlag = fixrecord.Capture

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
	longtest.Sequential(t)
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

// Sealed segments are searched for the end of an exec only if their bounds allow one that is longer than the ref.
func TestEndOfAnExecOfEveryLength(t *testing.T) {
	for length := shortRefMin; length < 40; length++ {
		ref := strings.Repeat("7", length)
		log := slices.Repeat([]shapes.Execution{{Kind: shapes.New}}, 256)
		log[0] = shapes.Execution{Kind: shapes.Execute, Exec: id40("!%s", ref), Order: id40("O"), Sym: 1, Qty: 5}
		log[1] = shapes.Execution{Kind: shapes.Execute, Exec: id40("F"), Order: id40("P"), Sym: 1, Qty: 2}
		log[200] = shapes.Execution{Kind: shapes.Execute, Exec: id40("B"), Order: id40("O"), Sym: 2,
			Ref: id40("%s", ref), Flags: shapes.FlagBust}
		for _, where := range []Pred{{}, Eq("sym", 1)} {
			r := orPanic(executionsOf(t, log)().Where(where).Amend(AmendmentOptions{}).Run(t.Context(), Sum("qty")))
			if got := r.At(0, 0).String(); got != "0.00000002" {
				t.Errorf("a ref of %d bytes, where %v: the quantity is %s, want 0.00000002", length, where, got)
			}
		}
	}
}

// Session 2 has a fill of 7 on day 1, and amends those IDs on day 2, when only session 1 has them in a fill of 100.
func TestAmendmentFromABackupGateway(t *testing.T) {
	for name, c := range map[string]struct {
		change    func(newer, amendment *shapes.Execution)
		bought    [2]int64 // on each day
		ambiguous bool
	}{
		"a bust":         {func(_, _ *shapes.Execution) {}, [2]int64{7, 0}, true},
		"a correction":   {func(_, a *shapes.Execution) { a.Flags = shapes.FlagCorrect }, [2]int64{7, 30}, true},
		"no client":      {func(_, a *shapes.Execution) { a.Client = id40("") }, [2]int64{0, 100}, true},
		"no order":       {func(_, a *shapes.Execution) { a.Order = id40("") }, [2]int64{0, 100}, true},
		"a day later":    {func(_, a *shapes.Execution) { a.Day = 3 }, [2]int64{0, 100}, true},
		"its trade date": {func(_, a *shapes.Execution) { a.Day = 1 }, [2]int64{0, 100}, false},
		"another client": {func(n, _ *shapes.Execution) { n.Client = id40("D") }, [2]int64{0, 100}, false},
		"another order":  {func(n, _ *shapes.Execution) { n.Order = id40("P") }, [2]int64{0, 100}, false},
		"one session":    {func(n, _ *shapes.Execution) { n.Session = 2 }, [2]int64{7, 0}, false},
	} {
		older := shapes.Execution{TS: 10, Day: 1, Session: 2, Px: 1, Qty: 7, Kind: shapes.Execute, Side: shapes.Buy,
			Exec: id40("E"), Order: id40("O"), Client: id40("C")}
		newer, amendment := older, older
		newer.TS, newer.Day, newer.Session, newer.Qty = 20, 2, 1, 100
		amendment.TS, amendment.Day, amendment.Qty = 30, 2, 30
		amendment.Exec, amendment.Ref, amendment.Flags = id40("A"), older.Exec, shapes.FlagBust
		c.change(&newer, &amendment)
		stored := executionsOf(t, []shapes.Execution{older, amendment, newer})

		var bought [2]int64
		ambiguous := false
		o := AmendmentOptions{OnAmendment: func(a Amendment) { ambiguous = ambiguous || a.Ambiguous }}
		for i := range bought {
			q := stored().Where(Eq("day", i+1))
			for _, p := range orPanic(q.Positions(t.Context(), PositionOptions{Amendments: &o})) {
				bought[i] += int64(p.Bought.num[0])
			}
		}
		if bought != c.bought || ambiguous != c.ambiguous {
			t.Errorf("%s: bought %v, ambiguous: %v", name, bought, ambiguous)
		}

		before := orPanic(stored().Seqs(0, 2).Positions(t.Context(), PositionOptions{Lots: true}))
		_, err := stored().Positions(t.Context(), PositionOptions{Opening: &Opening{Seq: 2, Positions: before}})
		if moved := c.bought[0] != 0; errors.Is(err, ErrOpeningAmended) != moved {
			t.Errorf("%s: an opening without the newer fill: %v", name, err)
		}
	}
}
