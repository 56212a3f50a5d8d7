package abi

import (
	"math"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// openStated returns a store whose stream "trades" has meanings.
func openStated(t *testing.T, m *schema.Meanings) Handle {
	db, s, _ := openTrades(t, "notes=keep")
	if _, err := streamOf(s).Alter(t.Context(), stream.Change{Meanings: m}); err != nil {
		t.Fatal(err)
	}
	return db
}

func TestDeclaredNullIsTheEmptyText(t *testing.T) {
	db := openStated(t, &schema.Meanings{Null: map[string]int64{"px": math.MinInt64}})
	s := must(Ensure(db, "trades", tradeLayout, nil))
	row := make([]trade, 1)
	for text, stored := range map[string]int64{"": math.MinInt64, "0.00": 0, "1.50": 150} {
		if err := Set(s, rowsOf(row), "px", text); err != nil || row[0].Px != stored {
			t.Errorf("%q is stored as %d, %v; want %d", text, row[0].Px, err, stored)
		}
		if got := must(Get(s, rowsOf(row), "px")); got != text {
			t.Errorf("%q reads back as %q", text, got)
		}
	}
	if err := Set(s, rowsOf(row), "qty", ""); err == nil {
		t.Error("a field without a null takes the empty text")
	}
}

func TestSidesRefuseOtherCodes(t *testing.T) {
	for _, c := range []struct {
		values map[string]string
		fits   bool
	}{
		{map[string]string{"0": "buy", "1": "sell"}, true},
		{map[string]string{"0": "buy", "1": "sell", "5": "sell"}, true},
		{map[string]string{"0": "buy", "1": "sell", "2": "sell"}, false},
		{map[string]string{"1": "buy", "0": "sell"}, false},
		{map[string]string{"1": "buy", "3": "buy", "2": "sell", "4": "sell"}, false},
	} {
		db := openStated(t, &schema.Meanings{Values: map[string]map[string]string{"venue": c.values}})
		_, err := Ensure(db, "trades", tradeLayout, []string{"sides=venue"})
		if !c.fits {
			wantCode(t, err, "MISMATCH")
		} else if err != nil {
			t.Errorf("%v: %v", c.values, err)
		}
		must(Ensure(db, "trades", tradeLayout, nil))
	}
}
