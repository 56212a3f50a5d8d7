package report

import (
	"cmp"
	"context"
	"slices"

	"example.com/ledger/internal/text/printing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
)

var gapsQuery = Definition{
	Name:    "gaps",
	Usage:   "DIR [flags]",
	Summary: "Find gaps in a venue's sequence numbers",
	Help: `Print a row for each range of a venue's sequence numbers that never arrived, and
for each reset. previous and next are the numbers on both sides; seq and ts are
those of the record that has next.

Duplicates and the number 0 are ignored. A late arrival fills its gap. With
--partial, a gap that spans dropped records is counted in a note, not listed.
Records that --where excludes count as missing.

--resets decides whether a lower number starts a new sequence:
  auto    if it is less than half of the highest and fills no gap, unless the
          old sequence then continues
  never   it is a late arrival or a duplicate
  always  for feeds that arrive in order`,
	Example: `  ledgerctl gaps data/events --by venue
  ledgerctl gaps data/trades --field trade --by sym --resets never`,
	Params: append([]Param{
		{Name: "field", Type: Field, Default: "venue_seq", Help: "the `field` with the venue's sequence numbers"},
		{Name: "by", Type: Fields, Help: "each group of this `list` of fields has its own sequence"},
		choice("resets", "auto, never or always: `when` a lower number is a reset (auto)", "auto", "never", "always"),
		rawParam,
	}, RangeParams()...),
}

var resetRules = map[string]query.Resets{"never": query.ResetsNever, "always": query.ResetsAlways}

func (x *execution) gapColumns(by []string) ([]printing.ResultColumn, error) {
	var fields [][]string
	for _, name := range slices.Concat([]string{"seq", "ts"}, by) {
		fields = append(fields, []string{name, name})
	}
	columns, err := x.columns(fields...)
	if x.view.Partitioned {
		columns = slices.Insert(columns, 0, countColumn("partition"))
	}
	for _, name := range []string{"event", "previous", "next", "missing"} {
		columns = append(columns, printing.ResultColumn{Name: name, Text: name == "event"})
	}
	return columns, cmp.Or(err, checkDistinctColumns(columns))
}

// checkSequenceField refuses a field of strings, whose codes never have gaps.
func (x *execution) checkSequenceField(ctx context.Context, field string) error {
	if _, err := x.columns([]string{"", field}); err != nil || x.args.flag("raw") {
		return err
	}
	// An unreadable dictionary is reported when the result is printed.
	if d, err := x.source.Dictionary(ctx); err == nil && d.Len(field) > 0 {
		return invalid("%s holds strings, not a venue's sequence numbers", field)
	}
	return nil
}

func sequenceGaps(ctx context.Context, x *execution) error {
	by, partitioned := x.by, x.view.Partitioned
	if err := x.checkSequenceField(ctx, x.args["field"]); err != nil {
		return inParam("field", err)
	}
	columns, err := x.gapColumns(by)
	if err != nil {
		return inParam("by", err)
	}
	q, err := x.retained(ctx)
	if err != nil {
		return err
	}
	found, err := q.By(by...).Gaps(ctx, query.GapOptions{
		Field: x.args["field"], Resets: resetRules[x.args["resets"]], PartitionKey: x.partitionKey()})
	if err != nil {
		return err
	}
	if found.Sequences == 0 && x.hasRecord(ctx, *x.from(x.view).Seqs(x.bounds()), x.holds) {
		return invalid("nothing can be checked: no selected record has a number above 0 in %s; --field names another field",
			x.args["field"])
	}
	if found.Unverified > 0 {
		x.note("%s not listed: dropped records may have had those numbers",
			units.Plural(uint64(found.Unverified), "gap"))
	}
	p, err := x.begin(columns, nil)
	if err != nil {
		return err
	}
	for _, g := range found.List {
		if partitioned {
			p.Row.Int(int64(g.Next.Stream))
		}
		p.Row.Uint(uint64(g.Next.Seq))
		p.Time(g.Next.Time)
		p.Keys(g.Keys, g.IDs)
		if g.Reset {
			p.Row.Text("reset")
		} else {
			p.Row.Text("gap")
		}
		p.Row.Uint(g.Previous.Number)
		p.Row.Uint(g.Next.Number)
		p.Row.Uint(g.Missing())
		if err := p.End(x.w.Write); err != nil {
			return err
		}
	}
	return nil
}
