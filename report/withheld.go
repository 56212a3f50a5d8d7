package report

import (
	"bytes"
	"maps"
	"slices"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
)

// A withholder is a Writer that empties the cells of the rows that a doubt concerns, and adds the column note. The
// query tells it of each row before that is printed. All its methods but those of Writer accept nil, which stands for a
// result without doubts.
type withholder struct {
	Writer
	x       *execution
	keeps   []bool                   // by column: it names a row, and so is never emptied
	symbol  int                      // the column, or -1
	doubts  map[uint64][]fills.Doubt // by symbol, or under fills.AnyCode
	printed map[uint64][]byte        // the cell of each of those symbols
	shown   map[doubt]bool
	waiting [][]doubt // of the rows that are expected
	row     Row
}

// withhold makes the query's writer a withholder, unless there are no doubts. The first columns of the result are its
// keys. Call it before begin.
func (x *execution) withhold(doubts []fills.Doubt, columns []printing.ResultColumn, keys int) *withholder {
	if len(doubts) == 0 {
		return nil
	}
	w := &withholder{Writer: x.w, x: x, doubts: map[uint64][]fills.Doubt{}, printed: map[uint64][]byte{},
		shown: map[doubt]bool{}}
	for i := range columns {
		w.keeps = append(w.keeps, i < keys)
	}
	isSymbol := func(c printing.ResultColumn) bool { return c.Name == x.sym && !c.Kind.IsID() }
	w.symbol = slices.IndexFunc(columns[:keys], isSymbol)
	p, err := x.printer(columns, nil)
	if err != nil { // begin fails likewise
		return nil
	}
	for _, d := range doubts {
		symbol := uint64(fills.AnyCode)
		if w.symbol >= 0 && !d.AnySymbol {
			symbol = d.Symbol
			w.printed[symbol] = p.AppendValue(nil, w.symbol, p.Code(w.symbol, symbol))
		}
		w.doubts[symbol] = append(w.doubts[symbol], d)
	}
	x.w = w
	return w
}

// expect announces the next row, which adds up the trades from the time first to last. key returns its keys by column.
func (w *withholder) expect(key func(column int) query.Value, first, last int64) {
	if w == nil {
		return
	}
	candidates := w.doubts[fills.AnyCode]
	if w.symbol >= 0 {
		candidates = slices.Concat(candidates, w.doubts[storedSymbol(key(w.symbol))])
	}
	var concerning []doubt
	for _, d := range candidates {
		if d.From <= last && first <= d.To {
			concerning = append(concerning, doubt(d.Cause))
		}
	}
	w.waiting = append(w.waiting, slices.Compact(concerning))
}

// storedSymbol returns a key as fills.Doubt has it.
func storedSymbol(key query.Value) uint64 {
	if signed, fits := key.Int64(); fits {
		return uint64(signed)
	}
	unsigned, _ := key.Uint64()
	return unsigned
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
	concerning := w.waiting[0]
	w.waiting = w.waiting[1:]
	w.row.Reset()
	for i := range row.Len() {
		if concerning == nil || w.keeps[i] {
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

// end gives the query its own writer back. It adds a row for each symbol whose doubts no row has shown, because the
// result may lack one.
func (w *withholder) end() error {
	if w == nil {
		return nil
	}
	w.x.w = w.Writer
	if !w.hasNotes() {
		return nil
	}
	byCell := func(a, b uint64) int { return bytes.Compare(w.printed[a], w.printed[b]) }
	for _, symbol := range slices.SortedFunc(maps.Keys(w.doubts), byCell) {
		if err := w.writeUnshown(symbol); err != nil {
			return err
		}
	}
	return nil
}

func (w *withholder) writeUnshown(symbol uint64) error {
	var unshown []doubt
	for _, d := range w.doubts[symbol] {
		if cause := doubt(d.Cause); !w.shown[cause] && !slices.Contains(unshown, cause) {
			unshown = append(unshown, cause)
		}
	}
	if unshown == nil {
		return nil
	}
	w.row.Reset()
	for i := range w.keeps {
		if i == w.symbol {
			w.row.Buf = append(w.row.Buf, w.printed[symbol]...)
		}
		w.row.End()
	}
	return w.endRow(unshown)
}
