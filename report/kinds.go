package report

import (
	"context"
	"strings"

	"example.com/ledger/shapes"
)

const tradesHelp = `In a stream of a venue's order events, select the trades with --where 'kind in
["execute", "print"]'. Executions of hidden orders have the kind print.`

// noteMixedKinds warns if orders count as trades, or if hidden executions are left out.
func (x *execution) noteMixedKinds() {
	const advice = `--where 'kind in ["execute", "print"]' takes a venue's trades, hidden ones included`
	switch where := x.args["where"]; {
	case !x.hasField("kind"):
	case !strings.Contains(where, "kind"):
		x.note("these are the prices of all kinds of records; " + advice)
	case strings.Contains(where, "execute") && !strings.Contains(where, "print") && !strings.Contains(where, "!"):
		x.note("the kind execute does not include hidden executions; " + advice)
	}
}

// noteUnusualCodes warns if the dictionary gives sides or kinds other codes than package shapes.
func (x *execution) noteUnusualCodes(ctx context.Context) {
	d, err := x.source.Dictionary(ctx)
	if err != nil {
		return // reported where the dictionary is required
	}
	for _, field := range []string{"side", "kind"} {
		for _, name := range shapes.NamesOf(field) {
			usual, _ := shapes.CodeOf(field, name)
			if code, ok := d.Number(field, name); ok && code != usual {
				x.note("this is wrong: %s is %d in the field %s there, and not %d; "+
					"copies get the usual numbers: ledgerctl create NEW --like OLD, "+
					"then ledgerctl dump OLD | ledgerctl append NEW", name, code, field, usual)
				return
			}
		}
	}
}
