package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
)

var aggregateQuery = Definition{
	Name:    "query",
	Usage:   "DIR --select AGGREGATES [flags]",
	Summary: "Aggregate records, with grouping and as-of joins",
	Help: `The result is one row, or one row per --by group and non-empty --every interval,
in sorted order. These are the aggregates:

  count()                             records
  sum(qty) min(px) max(px) avg(px)    of a field
  first(px) last(px)                  of the record with the lowest, highest seq
  earliest(px) latest(px)             of the record with the lowest, highest ts
  stddev(px) distinct(sym)            standard deviation, different values
  vwap(px,qty)                        average price, weighted with the quantity
  notional(px,qty)                    sum of the products
  median(px) quantile(px,0.99)        exact, with linear interpolation
  twap(px)                            weighted with the time to the next record

Arithmetic works within and between aggregates: + - * / % & |, abs(x), round(x,
decimals) and if(condition, a, b). "as" names a column, as in 'sum(qty) as
volume'.

Results are exact, and averages are rounded only for printing. Aggregates skip
null values. An undefined result, such as the minimum of no records, is empty,
or null in JSON. For a field of strings, first and last return strings.

--asof q=STREAM pairs each record with the last record of STREAM at or before
its time. The fields of that match are named q.bid_px and so on, and are null if
there is no match.

docs/reference/queries.md has the exact rules.`,
	Example: `  ledgerctl query data/fills --select 'count(), sum(qty), vwap(px,qty)' --by sym
  ledgerctl query data/fills --select 'sum(qty) as volume' --by sym --top 10
  ledgerctl query data/fills -s 'max(px)' --by sym --every 1h --since 2026-10-12
  ledgerctl query fills -s 'avg(px)' --where 'sym == "ACME" && side == buy'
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
	names = append(names, x.by...)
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

// An aggregateRun is an execution of aggregates, which are parsed.
type aggregateRun struct {
	*execution
	*fills.Summing
	amendments *fills.Log
}

func aggregate(ctx context.Context, x *execution) error {
	x.surround(x.source, x.view)
	if err := x.bindAsOf(ctx); err != nil {
		return err
	}
	r, err := bindAggregates(ctx, x)
	if err != nil {
		return err
	}
	keys, err := x.keys()
	if err != nil {
		return err
	}
	q, err := r.newQuery(ctx, keys)
	if err != nil {
		return err
	}
	result, err := q.Having(r.Having).Top(int(x.args.number("top")), 0).Run(ctx, r.List...)
	switch {
	case err != nil:
		return err
	case x.o.MaxGroups > 0 && result.Len() > x.o.MaxGroups:
		return fmt.Errorf("%w: more than %d", query.ErrTooMany, x.o.MaxGroups)
	case result.Stats.Unmatched > 0:
		x.noteUnmatched(result.Stats.Unmatched)
	}
	return r.write(ctx, keys, result)
}

// bindAggregates parses the request, chooses its records, and adds the symbol to its keys where a price needs that.
func bindAggregates(ctx context.Context, x *execution) (*aggregateRun, error) {
	aggs, having, err := parseAggregates(ctx, x)
	if err != nil {
		return nil, err
	}
	where, err := x.parseWhere(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := x.keys(); err != nil {
		return nil, err
	}
	sum, err := x.own.Sum(ctx, x.selected(where), fills.Aggregates{List: aggs, Having: having, Keys: x.by})
	if err != nil {
		return nil, err
	}
	x.net = &sum.Net
	if _, err := x.selection(ctx); err != nil {
		return nil, err
	}
	if err := x.own.CheckWords(ctx, sum.Outline.Words, x.selected(where).Records, fills.AllRecords); err != nil {
		return nil, err
	}
	if err := cmp.Or(x.checkNumbers(sum.Outline.Numbers...), x.checkSums(ctx, sum)); err != nil {
		return nil, err
	}
	if sum.ReadsPrices() {
		err = x.separateSymbols(ctx)
		sum.Keys = x.by
	}
	return &aggregateRun{execution: x, Summing: sum, amendments: x.own.NewLog()}, err
}

// newQuery returns the query of the records that the aggregates take.
func (r *aggregateRun) newQuery(ctx context.Context, keys []printing.Column) (*query.Query, error) {
	q, err := r.grouped(ctx, keys)
	if err != nil {
		return nil, err
	}
	if err := r.nullAbsentPrices(ctx, q); err != nil {
		return nil, err
	}
	r.omitCutIntervals(ctx, q)
	if err := r.WeighAbsolutely(ctx, r.testable()); err != nil {
		return nil, err
	}
	if j := r.joined; j != nil {
		q.AsOf(j.Join)
		r.amendments.ReadsOther(r.own)
		r.amendments.AmendAsAsked(q, j.Right, j.stream)
		if err := r.amendments.AmendByDefault(ctx, j.Right, j.stream); err != nil {
			return nil, err
		}
	} else {
		r.amendments.AmendAsAsked(q, nil, nil)
	}
	if err := r.TakeNet(ctx, q, r.amendments); err != nil {
		return nil, err
	}
	if q, err = r.OncePerTrade(ctx, q, r.joined != nil); err != nil {
		return nil, err
	}
	if r.args.has("top") || r.args.has("having") { // most groups do not become rows
		q.MaxGroups(math.MaxInt32)
	}
	return q, nil
}

// nullAbsentPrices makes q skip the prices that the aggregates use and that some record lacks.
func (r *aggregateRun) nullAbsentPrices(ctx context.Context, q *query.Query) error {
	use := fills.PriceUse{Computed: r.Outline.Fields, Filtered: r.where.pred.Fields(),
		Nulls: slices.Collect(maps.Keys(r.nulls))}
	absent, err := r.own.AbsentPrices(ctx, r.own.Query().Seqs(r.bounds()).Where(r.testable()), use)
	if j := r.joined; j != nil && err == nil {
		var ofJoined []string
		use.Prefix = j.Name + "."
		ofJoined, err = j.stream.AbsentPrices(ctx, j.Right, use)
		absent = append(absent, ofJoined...)
	}
	for _, field := range slices.DeleteFunc(absent, r.WeighsOut) {
		q.Null(field, 0)
		r.nulls[field] = 0
	}
	return err
}

func (r *aggregateRun) write(ctx context.Context, keys []printing.Column, result *query.Result) error {
	columns, err := aggregateColumns(r.execution, keys, r.List, result)
	if err != nil {
		return err
	}
	doubts, err := r.Doubts(ctx, r.testable(), r.amendments)
	if err != nil {
		return err
	}
	w := r.withhold(doubts, columns, result.Keys)
	for row := 0; w != nil && row < result.Len(); row++ {
		first, last := int64(math.MinInt64), int64(math.MaxInt64)
		if r.args.has("every") {
			start, _ := result.At(row, 0).Int64()
			first, last, _ = r.args.interval().Bounds(start, r.schema.Unit()) // the query has checked the interval
		}
		w.expect(func(column int) query.Value { return result.At(row, column) }, first, last)
	}
	p, err := r.begin(columns, keys)
	if err != nil {
		return err
	}
	if err := p.Query(result, len(keys), r.printers(), r.w); err != nil {
		return err
	}
	return w.end()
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
