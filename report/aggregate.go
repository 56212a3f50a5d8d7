package report

import (
	"context"
	"math"

	"example.com/ledger/internal/printing"
	"example.com/ledger/query"
)

var aggregateQuery = Definition{
	Name:    "query",
	Usage:   "DIR --select AGGREGATES [flags]",
	Summary: "Count, add up and average records",
	Help: `Make aggregates of a stream's records: one row of all, or one for each group of
--by and each interval of --every that has records, in order.

  count()                             records
  sum(qty) min(px) max(px) avg(px)    of a field
  first(px) last(px)                  of the record with the lowest, highest seq
  earliest(px) latest(px)             of the record with the lowest, highest ts
  stddev(px) distinct(sym)            standard deviation, different values
  vwap(px,qty)                        average price, weighted with the quantity
  notional(px,qty)                    sum of the products

"as" names a column: 'sum(qty) as volume'. Results are exact; averages are
rounded once, when they are printed, to four decimals more than their field has.
What nothing can be said of, such as the smallest of no records, is empty, null
in JSON.

` + intervalHelp + `

With --null aggregates of a field leave out the records that have that value.

` + symbolHelp + ` first, last, min
and max of a field that holds texts are texts, min and max by their numbers.
With --raw-values numbers are printed as they are stored.

` + ConditionHelp + `

` + gapHelp,
	Example: `  ledgerctl query data/fills --select 'count(), sum(qty), vwap(px,qty)' --by sym
  ledgerctl query data/fills --select 'sum(qty) as volume' --by sym --top 10
  ledgerctl query data/fills -s 'min(px), max(px)' --every 1h --since 2026-10-12
  ledgerctl query data/fills -s 'avg(px)' --where 'sym == 3 && side == 0'`,
	Params: groupParams(
		Param{Name: "select", Shorthand: "s", Type: Expression, Default: "count()",
			Help: "these `aggregates`, with commas between them",
			Suggest: []string{"count()", "sum(", "min(", "max(", "first(", "last(", "avg(", "vwap(", "notional(",
				"earliest(", "latest(", "stddev(", "distinct("}},
		Param{Name: "top", Type: Integer, check: between(1, math.MaxInt32),
			Help: "only the `n` rows whose first aggregate is largest, largest first"},
	),
	check: func(a Args) error {
		if a.has("top") && !a.has("by") && !a.has("every") {
			return invalid("--top of a single row: add --by or --every")
		}
		return checkIntervals(a)
	},
	run: aggregate,
}

func aggregate(ctx context.Context, x *execution) error {
	aggs, err := query.ParseSelect(x.schema, x.args["select"])
	if err != nil {
		return inParam("select", err)
	}
	keys, err := x.keys()
	if err != nil {
		return err
	}
	var names []string
	if x.args.has("every") {
		names = append(names, "ts")
	}
	for _, k := range keys {
		names = append(names, k.Field.Name)
	}
	for _, agg := range aggs {
		names = append(names, agg.String())
	}
	if err := checkDistinct(names); err != nil {
		return err
	}
	q, err := x.grouped(ctx, keys)
	if err != nil {
		return err
	}
	result, err := q.Top(int(x.args.number("top")), 0).Run(ctx, aggs...)
	if err != nil {
		return err
	}
	columns, err := printing.QueryColumns(x.schema, keys, aggs, result)
	if err != nil {
		return err
	}
	p, err := x.begin(columns, keys)
	if err != nil {
		return err
	}
	return p.Query(result, len(keys), x.w.Write)
}
