package report

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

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
order. This is the same as dump --latest-by.

--where filters the records before the choice, and --having after it. For open
orders, use ledgerctl orders --open.

Partitions are ordered by ts unless the key includes the partition key.

` + storedAmendmentsHelp + `

` + partialHelp,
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
		{Name: "save", Type: Output, Help: "write a cursor for the records after the result to this `file`"},
		storedAmendmentsParam, partialParam, rawParam,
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
		bad.Message = strings.Replace(bad.Message, "--where", "--"+param, 1)
	}
	return err
}

func latest(ctx context.Context, x *execution) error {
	o := query.LatestOptions{
		Keys: x.args.fieldNames("by"), ByTime: x.args["order"] == "time", PartitionKey: x.partitionKey(),
	}
	if x.args["order"] == "seq" && len(x.view.Snapshots) > 1 && !slices.Contains(o.Keys, o.PartitionKey) {
		return invalid("--order seq needs the partition key in the key: each partition has its own sequence numbers")
	}
	p, err := x.recordPrinter(ctx)
	if err != nil {
		return err
	}
	o.Fields = p.Fields()
	unprinted, isAmendment := x.amendmentTest()
	unprinted = slices.DeleteFunc(unprinted, func(m schema.Member) bool { return slices.Contains(o.Fields, m.Name) })
	for _, m := range unprinted {
		o.Fields = append(o.Fields, m.Name)
	}
	codes := x.codes(ctx, x.view, x.source.Dictionary)
	if o.Having, _, err = (Condition{Where: x.args["having"]}).filter(x.schema, codes); err != nil {
		return blame("having", err)
	}
	q, err := x.history(ctx)
	if err != nil {
		return err
	}
	if q.Limit(int(min(x.args.number("limit"), math.MaxInt))); x.args.flag("reverse") {
		q.Reverse()
	}
	amendments := x.amendOnRequest(q)
	records, err := q.LatestBy(ctx, o)
	if err != nil {
		return err
	}
	amendments.noteCounts()
	const effect = "the latest records are printed as stored"
	if isAmendment != nil && anyRecord(records, isAmendment) { // this saves a second search, and over half of the time
		x.warnOfStored("the stream", effect)
	} else {
		x.noteStored(ctx, "the stream", x.view.Snapshots[0], q, effect,
			func() bool { return x.areLatestAmended(ctx, *q, o, records, unprinted) })
	}
	x.noteUnpriced(ctx, x.px, unpricedAtZero)
	x.noteHavingDoubts(ctx, *q, o)
	if !x.args.has("order") {
		x.noteNewestFirst()
	}
	if err := x.beginRows(p.Head()); err != nil {
		return err
	}
	if err := x.writeRecords(p, records); err != nil || !x.args.flag("save") {
		return err
	}
	return x.writeCursor(records.Positions)
}

// noteHavingDoubts gives the warnings about times for the condition on the latest records.
func (x *execution) noteHavingDoubts(ctx context.Context, q query.Query, o query.LatestOptions) {
	having := o.Having
	isInResult := func(further query.Pred) bool {
		memory := x.memory.Step()
		defer memory.Reset()
		o.Having = query.And(having, further)
		records, err := q.Within(memory).Limit(1).LatestBy(ctx, o)
		return err == nil && records.Len() > 0
	}
	for _, note := range timeDoubts(ctx, having, x.view.Snapshots, isInResult) {
		x.note("%s", note)
	}
}

func anyRecord(records *query.LatestRecords, holds func(rec []byte) bool) bool {
	for i := range records.Len() {
		if holds(records.Record(i)) {
			return true
		}
	}
	return false
}

// areLatestAmended reports whether the same records are the latest after busts and corrections. They may differ in
// the unprinted fields.
func (x *execution) areLatestAmended(ctx context.Context, q query.Query, o query.LatestOptions,
	stored *query.LatestRecords, unprinted []schema.Member) bool {
	if stored.Len() > comparedGroupsMax {
		return false
	}
	memory := x.memory.Step()
	defer memory.Reset()
	net, err := q.Within(memory).Amend(query.AmendmentOptions{Mode: query.ApplyAmendments}).LatestBy(ctx, o)
	if err != nil || net.Len() != stored.Len() {
		return false
	}
	for i := range net.Len() {
		for _, m := range unprinted {
			copy(m.Bytes(net.Record(i)), m.Bytes(stored.Record(i)))
		}
		if !slices.Equal(net.Record(i), stored.Record(i)) {
			return false
		}
	}
	return true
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
