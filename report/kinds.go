package report

import "strings"

const tradesHelp = `In a stream of a venue's order events, select the trades with --where 'kind in
["execute", "print"]'. Executions of hidden orders have the kind print.
In the shape execution, only fills count, without any flag.`

// noteMixedKinds warns if orders count as trades, or if hidden executions are left out.
func (x *execution) noteMixedKinds() {
	const advice = `--where 'kind in ["execute", "print"]' takes a venue's trades, hidden ones included`
	switch where := x.args["where"]; {
	case !x.hasField("kind"), x.holdsExecutions():
	case !strings.Contains(where, "kind"):
		x.note("these are the prices of all kinds of records; " + advice)
	case strings.Contains(where, "execute") && !strings.Contains(where, "print") && !strings.Contains(where, "!"):
		x.note("the kind execute does not include hidden executions; " + advice)
	}
}
