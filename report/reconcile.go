package report

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

var reconcileQuery = Definition{
	Name:    "reconcile",
	Usage:   "LEFT RIGHT --key FIELDS [flags]",
	Summary: "Compare two streams by key",
	Help: `Match the records of two streams by key and print the differences:
  missing  a record of LEFT that RIGHT does not have
  extra    a record of RIGHT that LEFT does not have
  differs  a pair with the same key; there is a row for each field that differs

Without --compare, all fields that both streams have are compared, but not seq
and ts. Write LEFT=RIGHT for a field that has two names. Strings are compared by
name, and decimals and times by value. If a key occurs several times, equal
records are paired first, and the others in their order. If the key has IDs
(uuid, charN), a record that lacks all of them is always missing or extra.

Of a stream of the shape execution, only the fills are compared, after busts and
corrections. --key is then optional: it is exec, with day and session if both
streams have them and --ignore does not name them.

The exit code is 0 if the streams agree, and 4 if they differ.

If --partial skips dropped records, their counterparts in the other stream
appear as missing or extra, unless --since excludes them.`,
	Example: `  ledgerctl reconcile data/fills data/dropcopy --key trade
  ledgerctl reconcile data/fills ledger://host:7481/broker \
    --key sym,trade=exec_id --compare px,qty=size --since 2026-10-12`,
	Params: append([]Param{
		{Name: "right", Type: Stream, Positional: true, Help: "the stream to compare with"},
		{Name: "key", Type: Fields, Help: "the `list` of fields that identify a record"},
		{Name: "compare", Type: Fields, Help: "compare this `list` of fields (all that both streams have)"},
		{Name: "ignore", Type: Fields, Help: "do not compare this `list` of fields"},
		{Name: "right_where", Flag: "right-where", Type: Expression,
			Help: "the `condition` for the right stream, if it is not the same as for the left"},
		choice("amendments", "apply or ignore: `what` to do with busts and corrections (apply them to executions)",
			"apply", "ignore"),
		partialParam, rawParam,
	}, slices.DeleteFunc(RangeParams(), func(p Param) bool { return p.Name == "from" || p.Name == "to" })...),
	check: func(a Args) error {
		if !a.has("right") {
			return invalid("the right stream is missing: name two streams to compare")
		}
		return nil
	},
}

func fieldPairs(items []string) (pairs []query.FieldPair) {
	for _, item := range items {
		left, right, _ := strings.Cut(item, "=")
		pairs = append(pairs, query.FieldPair{Left: strings.TrimSpace(left), Right: strings.TrimSpace(right)})
	}
	return pairs
}

// A comparedStream is one side of a reconciliation.
type comparedStream struct {
	side string // "left" or "right"
	*fills.Stream
	partitioned bool
	snapshot    *stream.Snapshot // the first
	schema      *schema.Schema
	dictionary  *dictionary.Dictionary
	query       *query.Query
	holds       query.Pred
	unknown     bool // the condition has a string that is not in the dictionary
	printer     *printing.Results
}

// compared prepares one side, whose condition is c with the argument's range of time.
func (x *execution) compared(ctx context.Context, side string, source Source, v *View,
	c Condition) (*comparedStream, error) {
	s := &comparedStream{side: side, Stream: x.streams[v], partitioned: v.Partitioned, snapshot: v.Snapshots[0],
		schema: v.Snapshots[0].Schema()}
	times, err := x.args.Condition(s.schema.Unit())
	if err != nil {
		return nil, err
	}
	if s.dictionary, err = source.Dictionary(ctx); err != nil {
		return nil, fmt.Errorf("the %s stream's dictionary: %w", side, err)
	}
	c.Since, c.Until = times.Since, times.Until
	x.surround(source, v)
	if err := s.CheckExecutionKinds(); err != nil {
		return nil, err
	}
	codes := x.codes(ctx, v, source.Dictionary)
	if c.AllowUnknown { // the other stream may have the string
		codes.allowUnknown, codes.onUnknown = true, nil
	}
	holds, _, err := c.filter(s.schema, codes)
	if err == nil && v == x.view {
		err = x.checkFilter(ctx, holds)
	}
	s.holds = holds
	if s.query, s.unknown = x.from(v).Where(holds), codes.awaited != nil; x.args.flag("partial") {
		s.query.OnMissing(x.missing)
	}
	return s, err
}

// comparedStreams prepares both sides. A string in a shared condition must be known to one of them.
func (x *execution) comparedStreams(ctx context.Context) (left, right *comparedStream, err error) {
	source, v, err := x.openOther(ctx, "right", x.args["right"])
	if err != nil {
		return nil, nil, err
	}
	c, param := Condition{Where: x.args["where"], AllowUnknown: !x.args.has("right_where")}, "where (right stream)"
	if left, err = x.compared(ctx, "left", x.source, x.view, c); err != nil {
		return nil, nil, err
	}
	if c.AllowUnknown = !left.unknown; x.args.has("right_where") {
		c, param = Condition{Where: x.args["right_where"]}, "right-where"
	}
	right, err = x.compared(ctx, "right", source, v, c)
	return left, right, blame(param, err)
}

// checkKeyNames refuses keys whose columns would share a name with another column of the result.
func checkKeyNames(keys []query.FieldPair) error {
	names := []string{"difference", "left_seq", "right_seq", "field", "left_value", "right_value"}
	for _, key := range keys {
		if slices.Contains(names, key.Left) {
			return invalid("--key: the result would have two columns called %q", key.Left)
		}
		names = append(names, key.Left)
	}
	return nil
}

func reconcile(ctx context.Context, x *execution) error {
	left, right, err := x.comparedStreams(ctx)
	if err = cmp.Or(err, checkKeyNames(fieldPairs(x.args.list("key")))); err != nil {
		return err
	}
	if !x.args.has("key") && left.Form != roles.Executions && right.Form != roles.Executions {
		return invalid("--key is required: name the fields that identify a record")
	}
	amendments := x.own.NewLog()
	amendments.ReadsOther(right.Stream)
	amendments.AmendAsAsked(left.query, right.query, right.Stream)
	for _, s := range []*comparedStream{left, right} {
		if s.Form == roles.Executions { // package query compares the net fills of those by itself
			continue
		}
		if err := amendments.AmendByDefault(ctx, s.query, s.Stream); err != nil {
			return err
		}
	}
	r, err := query.Reconcile(ctx, left.query, right.query, query.ReconcileOptions{
		Keys: fieldPairs(x.args.list("key")), Fields: fieldPairs(x.args.list("compare")), Ignore: x.args.fieldNames("ignore"),
		Left: left.dictionary, Right: right.dictionary, OnAmendment: amendments.Add,
	})
	if err != nil {
		return err
	}
	var leftNames, rightNames []string
	for _, f := range r.Fields {
		leftNames, rightNames = append(leftNames, f.Left), append(rightNames, f.Right)
	}
	if err := left.CheckMatchedSides(ctx, right.Stream, leftNames, rightNames); err != nil {
		return err
	}
	raw := x.args.flag("raw")
	if err := cmp.Or(left.setPrinter(leftNames, raw), right.setPrinter(rightNames, raw)); err != nil {
		return err
	}
	doubts := amendments.Take()
	for _, s := range []*comparedStream{left, right} {
		stored, err := s.StoredDoubts(ctx, s.holds)
		if err != nil {
			return err
		}
		for _, d := range stored {
			doubts = append(doubts, fills.Doubt{Cause: fmt.Sprintf("in the %s stream, %s", s.side, d.Cause)})
		}
	}
	doubts = slices.Compact(doubts)
	if err := checkExecutionScope(ctx, r, left, right); err != nil {
		return err
	}
	x.noteAs(NoteSummary, "%d equal, %d differing, %d missing, %d extra; compared: %s",
		r.Equal, r.Differing, r.Missing, r.Extra, cmp.Or(strings.Join(leftNames[r.Keys:], ", "), "only the key"))
	return x.writeDifferences(&differenceWriter{result: r, left: left, right: right, w: x.w}, doubts)
}

// writeDifferences ends with a row for each doubt, because its trade may differ or may be equal.
func (x *execution) writeDifferences(w *differenceWriter, doubts []fills.Doubt) error {
	columns := w.columns()
	w.hasNotes = len(doubts) > 0
	if w.hasNotes {
		columns = withNote(columns)
	}
	err := x.beginRows(columns)
	for i := 0; i < w.result.Len() && err == nil; i++ {
		err = cmp.Or(w.write(w.result.At(i)), context.Cause(x.request))
	}
	for i := 0; i < len(doubts) && err == nil; i++ {
		w.row.Reset()
		w.row.Text("unknown")
		for w.row.Len() < len(columns)-1 {
			w.row.Empty()
		}
		w.row.Text(x.doubts.cell(doubt(doubts[i].Cause)))
		err = w.w.Write(&w.row)
	}
	return err
}

func (s *comparedStream) setPrinter(names []string, raw bool) error {
	var fields [][]string
	for _, name := range names {
		fields = append(fields, []string{name, name})
	}
	columns, err := printing.FieldColumns(s.schema, fields)
	nulls := roles.Resolve(s.snapshot.Versions(), s.schema, nil, nil).DeclaredNulls()
	for i, c := range columns {
		columns[i].Time = c.Time || c.Fields[0].Field.IsTime()
		if null, ok := nulls[c.Name]; ok {
			columns[i].Null = &null
		}
	}
	var texts *printing.Texts
	if !raw {
		texts = printing.NewTexts(s.dictionary)
	}
	s.printer = printing.NewResults(s.schema.Unit(), columns, texts)
	return err
}

// value adds a cell with one of a record's values.
func (s *comparedStream) value(row *Row, r *query.ComparedRecord, field int) {
	if r.IDs != nil && r.IDs[field] != "" {
		row.Text(r.IDs[field])
		return
	}
	row.Buf = s.printer.AppendValue(row.Buf, field, r.Values[field])
	row.End()
}

// place adds the cells that locate a record, which may be nil.
func (s *comparedStream) place(row *Row, r *query.ComparedRecord) {
	if r == nil {
		if row.Empty(); s.partitioned {
			row.Empty()
		}
		return
	}
	if s.partitioned {
		row.Int(int64(r.Stream))
	}
	row.Uint(uint64(r.Seq))
}

type differenceWriter struct {
	result      *query.Reconciliation
	left, right *comparedStream
	w           Writer
	row         Row
	hasNotes    bool
}

func (w *differenceWriter) columns() []Column {
	var last []Column
	for _, s := range []*comparedStream{w.left, w.right} {
		if s.partitioned {
			last = append(last, Column{Name: s.side + "_partition", Kind: NumberColumn})
		}
		last = append(last, Column{Name: s.side + "_seq", Kind: ExactColumn})
	}
	for _, name := range []string{"field", "left_value", "right_value"} {
		last = append(last, Column{Name: name, Null: true})
	}
	keys, other := w.left.printer.Head()[:w.result.Keys], w.right.printer.Head()
	for i := range keys {
		if keys[i].Kind != other[i].Kind {
			keys[i].Kind = TextColumn
		}
	}
	return slices.Concat([]Column{{Name: "difference"}}, keys, last)
}

func (w *differenceWriter) write(d query.Difference) error {
	kind, side, record := "differs", w.left, d.Left
	if d.Left == nil {
		kind, side, record = "extra", w.right, d.Right
	} else if d.Right == nil {
		kind = "missing"
	}
	row := &w.row
	for i := range max(1, len(d.Fields)) {
		row.Reset()
		row.Text(kind)
		for key := range w.result.Keys {
			side.value(row, record, key)
		}
		w.left.place(row, d.Left)
		w.right.place(row, d.Right)
		if d.Fields == nil {
			row.Empty()
			row.Empty()
			row.Empty()
		} else {
			row.Text(w.result.Fields[d.Fields[i]].Left)
			w.left.value(row, d.Left, d.Fields[i])
			w.right.value(row, d.Right, d.Fields[i])
		}
		if w.hasNotes {
			row.Empty()
		}
		if err := w.w.Write(row); err != nil {
			return err
		}
	}
	return nil
}
