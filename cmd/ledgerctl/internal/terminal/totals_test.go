package terminal

import "testing"

func TestTotalsInWords(t *testing.T) {
	for ref, want := range map[string]string{
		"CumQty: 0 151=300":                    "0 filled, 300 open",
		"CumQty: 0.5":                          "0.5 filled",
		"CumQty: 30 151=20 38=60 432=20261013": "30 filled, 20 open, 60 ordered, until 2026-10-13",
		"CumQty: 30 151=20 59=0":               "30 filled, 20 open, for the day",
		"14=200 115=XNYS":                      "200 filled, via XNYS",
		"E7":                                   "E7",
		"CumQty: many":                         "CumQty: many",
	} {
		if got := totalsInWords(ref); got != want {
			t.Errorf("%q gives %q, want %q", ref, got, want)
		}
	}
}
