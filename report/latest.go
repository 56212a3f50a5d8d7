package report

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

var latestQuery = Definition{
	Name:    "latest",
	Usage:   "DIR --by FIELDS [flags]",
	Summary: "Print the latest record of each key",
	Help: `Print the record with the highest sequence number for each key, in sequence
order. If the newest records are stored first, print the record with the highest
ts instead. In a partition set, ts also decides, unless the key includes the
partition key.

--where filters the records before the latest one is chosen, and --having
filters the chosen records. For open orders, use ledgerctl orders --open.`,
	Example: `  ledgerctl latest data/quotes --by sym
  ledgerctl latest data/quotes --by sym,venue --having 'bid_qty > 0'`,
	Params: append([]Param{
		{Name: "by", Type: Fields, Help: "the `list` of fields that form the key"},
		{Name: "having", Type: Expression, Help: "print only the latest records that match this `condition`"},
		choice("order", "seq or time: `what` makes a record the latest (seq)", "seq", "time"),
		{Name: "columns", Type: Fields, Help: "print this `list` of columns, as in ts,px,qty (all)"},
		{Name: "null", Type: Fields, Help: "a `field=value` that is printed as empty, as in px=0"},
		{Name: "limit", Shorthand: "n", Type: Integer, check: between(0, math.MaxUint64),
			Help: "print at most `n` records (0: all)"},
		{Name: "reverse", Shorthand: "r", Type: Bool, Help: "print the last record first"},
		{Name: "save", Type: Output, Help: "take the records as stored, and write a cursor for the later ones to this `file`"},
		amendmentsParam, partialParam, rawParam,
	}, RangeParams()...),
	check: func(a Args) error {
		switch {
		case !a.has("by"):
			return invalid("--by is required: name the fields of the key")
		case a.flag("save") && a["amendments"] == "apply":
			return invalid("--save cannot be combined with --amendments apply: a later bust could not take a record back")
		case a.flag("save") && a.has("until"):
			return invalid("--save cannot be combined with --until, because a cursor is a sequence number; use --to")
		}
		return nil
	},
}

// fieldNames returns the items of a list without surrounding spaces.
func (a Args) fieldNames(name string) []string {
	names := a.list(name)
	for i := range names {
		names[i] = strings.TrimSpace(names[i])
	}
	return names
}

// blame attributes an error of Condition.Bind to another parameter than where.
func blame(param string, err error) error {
	if bad, ok := errors.AsType[*ArgumentError](err); ok {
		bad.Message = wording.Replace(bad, "--where", "--"+param)
	}
	return err
}

func latest(ctx context.Context, x *execution) error {
	x.surround(x.source, x.view)
	o := query.LatestOptions{
		Keys: x.by, ByTime: x.args["order"] == "time", PartitionKey: x.partitionKey(),
	}
	if x.args["order"] == "seq" && len(x.view.Snapshots) > 1 && !slices.Contains(o.Keys, o.PartitionKey) {
		return invalid("--order seq needs the partition key in the key: each partition has its own sequence numbers")
	}
	p, err := x.recordPrinter(ctx)
	if err != nil {
		return err
	}
	o.Fields = p.Fields()
	if !x.args.has("order") && !x.args.flag("save") && x.isNewestFirst() { // a cursor continues the stored order
		o.ByTime = true
	}
	codes := x.codes(ctx, x.view, x.source.Dictionary)
	if o.Having, _, err = (Condition{Where: x.args["having"]}).filter(x.schema, codes); err != nil {
		return blame("having", err)
	}
	if err := x.checkTimes(ctx, o.Having, x.view); err != nil {
		return err
	}
	q, err := x.history(ctx)
	if err != nil {
		return err
	}
	if q.Limit(int(min(x.args.number("limit"), math.MaxInt))); x.args.flag("reverse") {
		q.Reverse()
	}
	selected := x.selected(x.where.pred)
	if err := x.own.CheckWords(ctx, o.Having.Words(), selected.Records, fills.AllRecords); err != nil {
		return err
	}
	amendments := x.own.NewLog()
	amendments.AmendAsAsked(q, nil, nil)
	if !slices.Contains(o.Keys, "flags") && !o.Having.TestsAmendments() {
		err = x.own.AmendRecords(ctx, q, selected, amendments)
	}
	if err != nil {
		return err
	}
	records, err := q.LatestBy(ctx, o)
	if err != nil {
		return err
	}
	withholdRecords(x, records, amendments.Take(), p.Head())
	if err := x.beginRows(p.Head()); err != nil {
		return err
	}
	if err := x.writeRecords(p, records); err != nil || !x.args.flag("save") {
		return err
	}
	return x.writeCursor(records.Positions)
}

// withholdRecords makes the query's writer print only the key of each record that a doubt concerns.
func withholdRecords(x *execution, records *query.LatestRecords, doubts []fills.Doubt, columns []Column) {
	if len(doubts) == 0 {
		return
	}
	w := &withholder{Writer: x.w, x: x, shown: map[doubt]bool{}, waiting: make([][]doubt, records.Len())}
	for _, c := range columns {
		w.keeps = append(w.keeps, slices.Contains(x.by, c.Name))
	}
	symbol, _ := x.schema.Member(x.sym) // without one, each doubt is for any symbol
	for _, d := range doubts {
		for i := range records.Len() {
			record := records.Record(i)
			isOfSymbol := d.AnySymbol || uint64(symbol.Kind.Int(symbol.Bytes(record))) == d.Symbol
			if ts := schema.Time(record); isOfSymbol && d.From <= ts && ts <= d.To {
				w.waiting[i], x.w = append(w.waiting[i], doubt(d.Cause)), w
			}
		}
	}
}

// isNewestFirst reports whether the last record of a partition is older than its first.
func (x *execution) isNewestFirst() bool {
	return slices.ContainsFunc(x.view.Snapshots, func(v *stream.Snapshot) bool {
		if v.Oldest() >= v.End() || !unsorted(v) {
			return false
		}
		oldest := v.Oldest()
		if v.HasStrayTime(oldest) {
			oldest++
		}
		first, err := v.Get(nil, oldest)
		last, lastErr := v.Get(nil, v.End()-1)
		return err == nil && lastErr == nil && schema.Time(last) < schema.Time(first)
	})
}

// beginRows is begin for a query that has its own printer.
func (x *execution) beginRows(columns []Column) error {
	x.release()
	if err := x.writeEvents(); err != nil {
		return err
	}
	return x.w.Begin(columns)
}

func (x *execution) recordPrinter(ctx context.Context) (*printing.Records, error) {
	p, err := printing.NewRecords(x.schema, printing.RecordOptions{Columns: x.args.fieldNames("columns"),
		Nulls: x.args.list("null"), Raw: x.args.flag("raw"), Partitioned: x.view.Partitioned,
		Versions: x.view.Snapshots[0].Versions()})
	if err != nil {
		return nil, asInvalid(err)
	}
	if err := p.LoadDictionary(ctx, x.source.Dictionary); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDictionary, err)
	}
	return p, nil
}

func (x *execution) writeRecords(p *printing.Records, records *query.LatestRecords) error {
	const batchPerWorker = 1024
	workers := x.printers()
	p.SetWorkers(workers)
	batch := max(1, min(workers*batchPerWorker, records.Len()))
	rows := make([]byte, 0, batch*x.schema.Width())
	at, partitions := make([]uint32, batch), make([]int, batch)
	for from := 0; from < records.Len() && x.request.Err() == nil; from += batch {
		n := min(batch, records.Len()-from)
		rows = rows[:0]
		for i := range n {
			rows, at[i], partitions[i] = append(rows, records.Record(from+i)...), uint32(i), records.Stream(from+i)
		}
		if err := p.Print(segment.FromRecords(x.schema, rows), at[:n], partitions, x.w); err != nil {
			return err
		}
	}
	return context.Cause(x.request)
}

// writeCursor sends the positions as the JSON form of a store.Cursor.
func (x *execution) writeCursor(positions []stream.Position) error {
	var cursor []map[string]any
	for _, p := range positions {
		cursor = append(cursor, map[string]any{"next": p, "end": p.Seq})
	}
	state, err := json.Marshal(cursor)
	if err != nil {
		return err
	}
	return x.w.Event(Event{State: append(state, '\n')})
}
