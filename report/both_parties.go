package report

import (
	"context"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
)

// oncePerTrade makes the aggregates of q count a trade once that is reported to both parties, if they ask for a volume
// or a VWAP. What is a party's own, such as a fee, needs both records.
func (x *execution) oncePerTrade(ctx context.Context, q *query.Query) (*query.Query, error) {
	if x.args["amendments"] == "ignore" || !x.hasField(x.roles().Field(roles.Trade)) {
		return q, nil
	}
	ofTrade, ofParty := x.divideAggregates(ctx)
	if ofTrade == "" {
		return q, nil
	}
	if ofParty == "" && x.joined == nil {
		once, _, err := q.OncePerTrade(ctx)
		return once, err
	}
	memory := x.memory.Step()
	defer memory.Reset()
	keys := slices.DeleteFunc(x.args.fieldNames("by"), func(name string) bool { return !x.hasField(name) })
	selected := x.from(x.view).Within(memory).Seqs(x.bounds()).Where(x.guarded(ctx).records).By(keys...)
	_, pairs, err := selected.OncePerTrade(ctx)
	switch {
	case err != nil || pairs == 0:
		return q, err
	case ofParty == "":
		return nil, invalid("trades are reported to both parties, so %s would count them twice beside a join; select "+
			"one side with --where, or add the side to --by", ofTrade)
	}
	return nil, invalid("trades are reported to both parties, so they count once in %s and twice in %s; use two "+
		"queries, or add the side to --by", ofTrade, ofParty)
}

// divideAggregates returns an aggregate that adds up the sizes of trades, and one that takes a value of one party.
// Either may be "".
func (x *execution) divideAggregates(ctx context.Context) (ofTrade, ofParty string) {
	r := x.roles()
	shared := []string{x.px, x.qty, x.sym, r.Field(roles.Trade), r.Field(roles.Kind), "venue"}
	for _, call := range aggregateCalls(x.args["select"] + " " + x.args["having"]) {
		isOwn := false
		for _, m := range x.schema.Members() {
			isOwn = isOwn || (mentions(call, m.Name) && !slices.Contains(shared, m.Name))
		}
		isSum := mentions(call, x.qty) && mentions(call, "sum", "vwap", "notional")
		isNet := isSum && !strings.Contains(call, "abs(") && x.mixesSigns(ctx, x.qty)
		if isOwn || isNet {
			ofParty = call
		} else if isSum {
			ofTrade = call
		}
	}
	return ofTrade, ofParty
}
