package report

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/query"
)

var aggregateQuery = Definition{
	Name:    "query",
	Usage:   "DIR --select AGGREGATES [flags]",
	Summary: "Aggregate records, with grouping and as-of joins",
	Help: `Aggregate a stream's records. The result is one row, or one row per --by group
and non-empty --every interval, in sorted order.

  count()                             records
  sum(qty) min(px) max(px) avg(px)    of a field
  first(px) last(px)                  of the record with the lowest, highest seq
  earliest(px) latest(px)             of the record with the lowest, highest ts
  stddev(px) distinct(sym)            standard deviation, different values
  vwap(px,qty)                        average price, weighted with the quantity
  notional(px,qty)                    sum of the products
  median(px) quantile(px,0.99)        exact, with linear interpolation
  twap(px)                            weighted with the time to the next record

Arithmetic works within and between aggregates: + - * / % & |, abs(x),
round(x, decimals) and if(condition, a, b). --having filters the rows.

"as" names a column: 'sum(qty) as volume'. Results are exact; averages are
rounded once, when they are printed, to four decimals more than their field has.
An undefined result, such as the minimum of no records, is empty (null in JSON).

` + asOfHelp + `

` + netHelp + `

` + mixedHelp + `

` + intervalHelp + `

Aggregates skip the values given with --null.

` + symbolHelp + `
For a dictionary field, first and last return strings. --raw-values prints the
stored integers, and lets the other aggregates compute with dictionary codes.

` + values.FilterHelp + `

` + gapHelp,
	Example: `  ledgerctl query data/fills --select 'count(), sum(qty), vwap(px,qty)' --by sym
  ledgerctl query data/fills --select 'sum(qty) as volume' --by sym --top 10
  ledgerctl query data/fills -s 'max(px)' --by sym --every 1h --since 2026-10-12
  ledgerctl query data/fills -s 'avg(px)' --where 'sym == 3 && side == 0'
  ledgerctl query data/fills -s 'sum(px*qty)' --by sym --having 'count() > 100'
  ledgerctl query fills --asof q=quotes --on sym -s 'avg(px - q.bid_px)'`,
	Params: append(groupParams(
		Param{Name: "select", Shorthand: "s", Type: Expression, Default: "count()",
			Help: "comma-separated `aggregates` to compute",
			Suggest: []string{"count()", "sum(", "min(", "max(", "first(", "last(", "avg(", "vwap(", "notional(",
				"earliest(", "latest(", "stddev(", "distinct(", "median(", "quantile(", "twap("}},
		Param{Name: "having", Type: Expression, Help: "keep only rows whose aggregates match this `condition`"},
		Param{Name: "top", Type: Integer, check: between(1, math.MaxInt32),
			Help: "keep the top `n` rows by the first aggregate, in descending order"},
	), slices.Concat(asOfParams, []Param{amendmentsParam})...),
	check: func(a Args) error {
		if a.has("top") && !a.has("by") && !a.has("every") {
			return invalid("--top of a single row: add --by or --every")
		}
		return cmp.Or(checkAsOf(a), checkIntervals(a))
	},
}

// parseAggregates reads the arguments select and having.
func parseAggregates(ctx context.Context, x *execution) (_ []query.Agg, having query.GroupFilter, _ error) {
	scope, codes := x.scope(ctx)
	var names []string
	if x.args.has("every") {
		names = append(names, "ts")
	}
	for _, name := range x.args.list("by") {
		names = append(names, strings.TrimSpace(name))
	}
	aggs, err := scope.ParseSelectBy(x.args["select"], names, parsed(x.args["tz"], units.ParseZone))
	if err = codes.failure("select", err); err != nil {
		return nil, having, err
	}
	for _, agg := range aggs {
		names = append(names, agg.String())
	}
	having, err = scope.ParseHaving(x.args["having"], aggs...)
	return aggs, having, cmp.Or(checkDistinct(names), codes.failure("having", err))
}

// settleAggregates completes the arguments where the records would otherwise give a price that means nothing.
func (x *execution) settleAggregates(ctx context.Context) error {
	aggs, having, err := parseAggregates(ctx, x)
	if err != nil {
		return err
	}
	if x.addsUpReports() {
		if err := x.readFills(ctx); err != nil {
			return err
		}
	}
	if _, err := x.selection(ctx); err != nil {
		return err
	}
	fields, _, numbers := query.Summarized(aggs, having, x.args.fieldNames("by"))
	if err := x.checkNumbers(numbers...); err != nil {
		return err
	}
	if slices.ContainsFunc(fields, func(name string) bool { return name == x.px || roles.Of(name) == roles.Price }) {
		x.separateSymbols(ctx)
	}
	return x.nullAbsentPrices(ctx)
}

// addsUpReports reports whether the aggregates take the fills in a program's reports.
func (x *execution) addsUpReports() bool {
	return x.netsReports() && mentions(x.args["select"]+" "+x.args["having"], x.px, x.qty)
}

func aggregate(ctx context.Context, x *execution) error {
	x.surround(x.source, x.view)
	if err := x.bindAsOf(ctx); err != nil {
		return err
	}
	if err := x.settleAggregates(ctx); err != nil {
		return err
	}
	keys, err := x.keys()
	if err != nil {
		return err
	}
	q, err := x.grouped(ctx, keys)
	if err != nil {
		return err
	}
	x.omitCutIntervals(ctx, q)
	if x.countsOrderEvents(ctx) {
		x.holds = query.And(x.holds, x.isFill())
		q.Where(x.isFill())
	}
	aggs, having, err := x.withAbsoluteWeights(ctx)
	if err != nil {
		return err
	}
	if x.joined != nil {
		q.AsOf(x.joined.Join)
	}
	amendments := x.amendRecords(ctx, q)
	if x.addsUpReports() {
		q.Amend(amendments.AmendmentOptions)
	} else if err := x.checkSummedOrders(ctx); err != nil {
		return err
	}
	if q, err = x.oncePerTrade(ctx, q); err != nil {
		return err
	}
	if x.args.has("top") || x.args.has("having") { // most groups do not become rows
		q.MaxGroups(math.MaxInt32)
	}
	result, err := q.Having(having).Top(int(x.args.number("top")), 0).Run(ctx, aggs...)
	switch {
	case err != nil:
		return err
	case x.o.MaxGroups > 0 && result.Len() > x.o.MaxGroups:
		return fmt.Errorf("%w: more than %d", query.ErrTooMany, x.o.MaxGroups)
	case result.Stats.Unmatched > 0:
		x.noteUnmatched(result.Stats.Unmatched)
	}
	return x.writeAggregates(ctx, keys, aggs, result, amendments)
}

func (x *execution) writeAggregates(ctx context.Context, keys []printing.Column, aggs []query.Agg, result *query.Result,
	amendments *amendmentLog) error {
	columns, err := aggregateColumns(x, keys, aggs, result)
	if err != nil {
		return err
	}
	doubts := amendments.takeDoubts()
	if x.addsUpFills() {
		ofFills, err := x.tradeDoubts(ctx, amendments)
		if err != nil {
			return err
		}
		doubts = append(doubts, ofFills...)
	}
	layout := rowLayout{keys: result.Keys, time: -1}
	if x.args.has("every") {
		layout.time = 0
	}
	end := x.withhold(doubts, columns, layout)
	p, err := x.begin(columns, keys)
	if err != nil {
		return err
	}
	if err := p.Query(result, len(keys), x.printers(), x.w); err != nil {
		return err
	}
	return end()
}

// addsUpFills reports whether the result depends on each fill of an order, and not only on the stored records.
func (x *execution) addsUpFills() bool {
	usesAmounts := mentions(x.args["select"]+" "+x.args["having"], x.px, x.qty)
	return usesAmounts && !mentions(x.args["by"], "seq", "flags", x.roles().Field(roles.Kind), x.roles().Field(roles.Exec))
}

func aggregateColumns(x *execution, keys []printing.Column, aggs []query.Agg,
	result *query.Result) ([]printing.ResultColumn, error) {
	columns := make([]printing.ResultColumn, len(result.Columns))
	for i, c := range result.Columns {
		columns[i].Column = c
	}
	for i, k := range keys {
		columns[result.Keys-len(keys)+i].Fields = []printing.Column{k}
	}
	for i, agg := range aggs {
		c := &columns[result.Keys+i]
		c.Count = agg.Counts()
		for _, name := range agg.Factors() {
			s, inner := x.schemaOf(name)
			fields, err := printing.Columns(s, []string{inner}, false)
			if err != nil {
				return nil, err
			}
			fields[0].Field.Name = name
			c.Fields = append(c.Fields, fields[0])
			c.Optional = fields[0].Field.IsTime()
		}
	}
	return columns, nil
}
