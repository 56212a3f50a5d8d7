package report

import (
	"context"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// A tradeDoubt is a doubt about the trades of a symbol within some times. It concerns each row that adds up such trades.
type tradeDoubt struct {
	doubt
	symbol    uint64 // as stored
	anySymbol bool
	from, to  int64 // the first and the last time
}

// A rowLayout says where the rows of a result that adds up trades have their keys.
type rowLayout struct {
	keys       int  // the number of leading columns that name a row
	time       int  // the column of the interval's start or of the last trade's time, or -1
	cumulative bool // a row also depends on the trades before its time
}

// tradeDoubts returns the doubts about the selected fills and their amendments. Call it after the query has run.
func (x *execution) tradeDoubts(ctx context.Context, amendments *amendmentLog) ([]tradeDoubt, error) {
	doubts := amendments.takeDoubts()
	if x.args.flag("follow") { // an order's fills and its total may yet arrive
		return doubts, nil
	}
	where := x.testable()
	if x.takesFills { // a missing fill is found by the other records of its order
		where = x.guarded(ctx).records
	}
	orders, err := x.fillDoubts(ctx, where)
	for _, d := range orders {
		doubts = append(doubts, tradeDoubt{doubt: doubt(d.Note()), symbol: d.Symbol, from: d.From, to: d.To})
	}
	if err != nil {
		return nil, err
	}
	if !x.netsReports() {
		stored, err := x.fixTradeDoubts(ctx)
		return append(doubts, stored...), err
	}
	negative, err := x.doubtsOf(ctx, x.from(x.view).Where(query.Lt(x.qty, 0)).Amend(query.AmendmentOptions{}),
		doubtf("a report has a negative %s, and busts no fill", x.qty))
	return append(doubts, negative...), err
}

// doubtsOf returns a doubt for each selected record of q. Call it after selection.
func (x *execution) doubtsOf(ctx context.Context, q *query.Query, cause doubt) (doubts []tradeDoubt, _ error) {
	fields := []string{"ts"}
	if m, ok := x.schema.Member(x.sym); ok && !m.Kind.IsID() {
		fields = append(fields, x.sym)
	}
	q.Seqs(x.bounds()).Where(x.testable()).OnMissing(func(*stream.DroppedError) {})
	for rows, err := range q.Rows(ctx, fields...) {
		if err != nil {
			return nil, err
		}
		for i, ts := range rows.Bits(0) {
			d := tradeDoubt{doubt: cause, from: ts, to: ts, anySymbol: len(fields) == 1}
			if !d.anySymbol {
				d.symbol = uint64(rows.Bits(1)[i])
			}
			doubts = append(doubts, d)
		}
	}
	return doubts, nil
}

// A withholder is a Writer that empties the cells of the rows that a doubt concerns, and adds the column note.
type withholder struct {
	Writer
	x       *execution
	layout  rowLayout
	symbol  int                     // the column, or -1
	doubts  map[string][]tradeDoubt // by the printed symbol; those for any symbol have ""
	shown   map[doubt]bool
	columns int
	row     Row
}

// withhold makes the query's writer a withholder, unless there are no doubts. Call it before begin, and the result
// after the last row.
func (x *execution) withhold(doubts []tradeDoubt, columns []printing.ResultColumn, layout rowLayout) (end func() error) {
	if len(doubts) == 0 {
		return func() error { return nil }
	}
	w := &withholder{Writer: x.w, x: x, layout: layout, doubts: map[string][]tradeDoubt{}, shown: map[doubt]bool{},
		columns: len(columns)}
	w.symbol = slices.IndexFunc(columns[:layout.keys], func(c printing.ResultColumn) bool { return c.Name == x.sym })
	p, err := x.printer(columns, nil)
	if err != nil {
		return func() error { return err } // begin fails likewise
	}
	for _, d := range doubts {
		symbol := ""
		if w.symbol >= 0 && !d.anySymbol && !columns[w.symbol].Kind.IsID() {
			symbol = string(p.AppendValue(nil, w.symbol, p.Code(w.symbol, d.symbol)))
		}
		if layout.cumulative {
			d.to = math.MaxInt64
		}
		w.doubts[symbol] = append(w.doubts[symbol], d)
	}
	x.w = w
	return func() error {
		x.w = w.Writer
		return w.writeUnshown()
	}
}

// hasNotes is false for a query that follows: its columns are fixed before most doubts arise.
func (w *withholder) hasNotes() bool { return !w.x.args.flag("follow") }

// Begin implements Writer.
func (w *withholder) Begin(columns []Column) error {
	if w.hasNotes() {
		columns = withNote(columns)
	}
	return w.Writer.Begin(columns)
}

func withNote(columns []Column) []Column {
	return append(slices.Clip(columns), Column{Name: noteColumn().Name, Kind: TextColumn, Null: true})
}

// Write implements Writer.
func (w *withholder) Write(row *Row) error {
	concerning := w.concerning(row)
	w.row.Reset()
	for i := range row.Len() {
		if i < w.layout.keys || concerning == nil {
			w.row.Buf = append(w.row.Buf, row.Cell(i)...)
		}
		w.row.End()
	}
	return w.endRow(concerning)
}

func (w *withholder) endRow(doubts []doubt) error {
	for _, d := range doubts {
		w.shown[d] = true
	}
	const most = 3 // a sum over a year can have thousands
	if len(doubts) > most {
		doubts = append(doubts[:most], doubtf("and %d more", len(doubts)-most))
	}
	if w.hasNotes() {
		w.row.Text(w.x.doubts.cell(doubts...))
	} else if doubts != nil {
		w.x.noteAs(NoteIncomplete, "a candle is empty: %s", joinDoubts(doubts))
	}
	return w.Writer.Write(&w.row)
}

func (w *withholder) concerning(row *Row) (doubts []doubt) {
	candidates := w.doubts[""]
	if w.symbol >= 0 && len(row.Cell(w.symbol)) > 0 {
		candidates = slices.Concat(candidates, w.doubts[string(row.Cell(w.symbol))])
	}
	if len(candidates) == 0 {
		return nil
	}
	first, last := w.timesOf(row)
	for _, d := range candidates {
		isRepeated := len(doubts) > 0 && doubts[len(doubts)-1] == d.doubt
		if d.from <= last && first <= d.to && !isRepeated {
			doubts = append(doubts, d.doubt)
		}
	}
	return doubts
}

// timesOf returns the first and the last time of a row's trades.
func (w *withholder) timesOf(row *Row) (first, last int64) {
	if w.layout.time < 0 {
		return math.MinInt64, math.MaxInt64
	}
	unit, text := w.x.schema.Unit(), string(row.Cell(w.layout.time))
	ts, err := strconv.ParseInt(text, 10, 64) // with raw values
	if err != nil {
		printed, _ := time.Parse(time.RFC3339Nano, text) // the query has printed it
		ts = printed.Unix()*unit.PerSecond() + int64(printed.Nanosecond())/(int64(time.Second)/unit.PerSecond())
	}
	if !w.x.args.has("every") {
		return ts, ts
	}
	first, last, _ = w.x.args.interval().Bounds(ts, unit) // the query has checked the interval
	return first, last
}

// writeUnshown adds a row for each symbol whose doubts no row has shown, because the result may lack one.
func (w *withholder) writeUnshown() error {
	if !w.hasNotes() {
		return nil
	}
	for _, symbol := range slices.Sorted(maps.Keys(w.doubts)) {
		var unshown []doubt
		for _, d := range w.doubts[symbol] {
			if !w.shown[d.doubt] && !slices.Contains(unshown, d.doubt) {
				unshown = append(unshown, d.doubt)
			}
		}
		if unshown == nil {
			continue
		}
		w.row.Reset()
		for i := range w.columns {
			if i == w.symbol {
				w.row.Buf = append(w.row.Buf, symbol...)
			}
			w.row.End()
		}
		if err := w.endRow(unshown); err != nil {
			return err
		}
	}
	return nil
}
