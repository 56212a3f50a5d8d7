package report

import (
	"context"

	"example.com/ledger/query"
)

// What a query does with executions whose price is unknown.
const (
	unpricedLeftOut = "they are left out, also from the volume"
	unpricedAtZero  = "they are listed at the price 0"
)

// noteUnpriced warns of selected executions whose price is unknown. price is the field that the query takes as the
// price. Call it after selection.
func (x *execution) noteUnpriced(ctx context.Context, price, effect string) {
	unpriced, ok := query.Unpriced(x.schema)
	if !ok || price != "px" {
		return
	}
	r, err := x.from(x.view).Seqs(x.bounds()).Where(x.holds).Where(unpriced).Run(ctx, query.Count())
	if err != nil || r.Len() == 0 { // the query itself has read the same records, and reported their faults
		return
	}
	if n, _ := r.At(0, 0).Int64(); n > 0 {
		x.note("executions without a price, because the feed lacks their orders: %d; %s", n, effect)
	}
}
