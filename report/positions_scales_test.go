package report

import (
	"testing"

	"example.com/ledger/shapes"
)

func TestAmountsDeclareTheScaleOfEveryInstrument(t *testing.T) {
	j := newExecutionFeed(t, reported(1, shapes.Execute, "E1", "O1", 1))
	args := Args{"instruments": "symbol,multiplier,price_factor\n0,50,1\nuntraded,0.5,0.01", "fees": "qty",
		"marks": "symbol,price\n0,2"}
	types := map[string]string{}
	for _, c := range j.run(t, "positions", args, Options{}).Columns {
		types[c.Name] = c.Type
	}
	for name, want := range map[string]string{"cost": "decimal:19", "realised": "decimal:19",
		"net_realised": "decimal:19", "unrealised": "decimal:19", "avg_px": "decimal:12", "mark": "decimal:8"} {
		if types[name] != want {
			t.Errorf("%s is declared as %s, want %s", name, types[name], want)
		}
	}
}
