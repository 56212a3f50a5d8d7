package cli

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/cmd/ledgerctl/internal/chart"
	"example.com/ledger/cmd/ledgerctl/internal/terminal"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/report"
)

// Of a chart: lines for prices, and cells where the width is not known.
const (
	plotHeight = 16
	plotWidth  = 80
)

// A plotter is a listing of candles that draws one chart per group when it is closed.
type plotter struct {
	report.Table
	q *queryCommand
}

// Flush implements listing.Writer.
func (p *plotter) Flush() error { return nil }

// Close implements listing.Writer.
func (p *plotter) Close() error {
	if len(p.Rows) == 0 {
		p.q.note("ledgerctl: no records, so there is nothing to draw")
	}
	open := slices.IndexFunc(p.Columns, func(c report.Column) bool { return c.Name == "open" })
	byKeys := func(x, y []string) int {
		return slices.CompareFunc(x[1:open], y[1:open], func(x, y string) int {
			return cmp.Or(cmp.Compare(plotted(x), plotted(y)), cmp.Compare(x, y))
		})
	}
	slices.SortStableFunc(p.Rows, byKeys)
	for begin, end := 0, 0; begin < len(p.Rows); begin = end {
		for end < len(p.Rows) && byKeys(p.Rows[begin], p.Rows[end]) == 0 {
			end++
		}
		if begin > 0 {
			fmt.Fprintln(p.q.out)
		}
		if err := p.draw(p.Rows[begin:end], open); err != nil {
			return err
		}
	}
	return nil
}

// plotted returns a cell's number, or NaN.
func plotted(cell string) float64 {
	if v, err := strconv.ParseFloat(cell, 64); err == nil {
		return v
	}
	return math.NaN()
}

// draw draws one group. The keys are between the time and the column open.
func (p *plotter) draw(rows [][]string, open int) error {
	q := p.q
	stated, _ := roles.Parse(q.args["role"]) // nil without the flag
	fields := roles.Resolve(q.queried.Versions(), q.queried.Schema(), nil, stated)
	o := chart.Options{Width: cmp.Or(q.width, plotWidth), Height: plotHeight, Color: q.color(q.outTerminal),
		Title: cmp.Or(q.args["price"], fields.Field(roles.Price)) + " every " + q.args["every"]}
	for i := 1; i < open; i++ {
		o.Title += ", " + p.Columns[i].Name + " " + terminal.Printable(rows[0][i])
	}
	volume := slices.IndexFunc(p.Columns[open:], func(c report.Column) bool { return c.Name == "volume" })
	candles := make([]chart.Candle, len(rows))
	for i, row := range rows {
		v := row[open:]
		candles[i] = chart.Candle{Time: shortTime(row[0]),
			Open: plotted(v[0]), High: plotted(v[1]), Low: plotted(v[2]), Close: plotted(v[3])}
		if volume >= 0 && v[volume] != "" {
			candles[i].Volume = plotted(v[volume])
		}
		_, decimals, _ := strings.Cut(v[3], ".")
		o.Digits = max(o.Digits, len(decimals))
	}
	return chart.Write(q.out, candles, o)
}

// shortTime is a time without zeros after its seconds.
func shortTime(text string) string {
	if head, fraction, ok := strings.Cut(text, "."); ok && strings.Trim(fraction, "0") == "Z" {
		return head + "Z"
	}
	return text
}
