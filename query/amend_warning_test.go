package query

import (
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/shapes"
)

// A trade's symbol is its bust's. So a bust concerns a symbol exactly if it has that symbol.
func TestWarningsOfBustsAreExactWithinTheAllowance(t *testing.T) {
	for name, c := range map[string]struct {
		trades, busts int
		isCertain     bool
	}{
		"a small stream":             {5000, 4, true},
		"many busts":                 {5000, 2500, false},
		"busts all over a large day": {smallWork + 20_000, 200, false},
		"one bust in a large day":    {smallWork + 20_000, 1, true},
		"few busts in a large day":   {smallWork + 32*1000, fewAmendments, true},
	} {
		r := rand.New(rand.NewPCG(1, 2))
		var log []shapes.Trade
		var busted []uint32
		for i := range c.trades {
			trade := shapes.Trade{TS: int64(i), Trade: uint64(1 + i), Sym: r.Uint32N(8), Px: 1, Qty: 1}
			log = append(log, trade)
			if i%(c.trades/c.busts) == 0 {
				trade.Flags = shapes.FlagBust
				log = append(log, trade)
				busted = append(busted, trade.Sym)
			}
		}
		stored := tradeQuery(t, log)
		for sym := range uint32(8) {
			warns, isCertain := stored().Where(Eq("sym", sym)).judgeAmendments(t.Context(), nil)
			isDue := slices.Contains(busted, sym) || !c.isCertain
			if warns != isDue || isCertain != c.isCertain {
				t.Errorf("%s, symbol %d: warns %v, want %v; certain: %v", name, sym, warns, isDue, isCertain)
			}
		}
		repeated := false
		stored().judgeAmendments(t.Context(), func() bool {
			repeated = true
			return true
		})
		if want := c.isCertain && c.trades < smallWork; repeated != want {
			t.Errorf("%s: the query ran again: %v, want %v", name, repeated, want)
		}
	}
}
