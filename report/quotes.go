package report

import (
	"context"
	"slices"

	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// quotesPerSlot is how many quotes are computed before the scan slot is given up to write them.
const quotesPerSlot = 4096

// quotes streams the best bid and offer. The arguments from and since select what is written,
// whereas the book is always built from the first record.
func quotes(ctx context.Context, x *execution, o query.BookOptions) error {
	if _, err := x.selection(ctx); err != nil {
		return err
	}
	from, since, whole := x.period.from, x.period.since, x.period
	whole.from, whole.hasFrom, whole.since = 0, false, nil
	x.setPeriod(whole)
	q, err := x.history(ctx)
	if err != nil {
		return err
	}
	if _, to := x.bounds(); x.args.flag("partial") && o.From == nil {
		for i := range x.view.Snapshots {
			x.lacksDropped(i, 0, to)
		}
	}
	x.refuse(x.own.CheckUnapplied(ctx, q))
	w, err := newQuoteWriter(x)
	if err != nil {
		return err
	}
	seen := 0
	for quote, err := range q.Quotes(x.request, o) {
		if err != nil {
			return err
		}
		if quote.Seq >= from && (since == nil || quote.Time >= *since) {
			w.pending = append(w.pending, quote)
		}
		if seen++; seen%quotesPerSlot > 0 {
			continue
		}
		if err := w.flush(); err != nil {
			return err
		}
		if err := x.admit(); err != nil {
			return err
		}
	}
	x.release()
	return w.flush()
}

type quoteWriter struct {
	*execution
	p                          *printing.Results
	pending                    []query.BestQuote
	partitions, symbols, begun bool
	symbolAt                   int // the column
}

func newQuoteWriter(x *execution) (*quoteWriter, error) {
	columns, err := x.columns([]string{"ts", "ts"}, []string{"bid_qty", x.qty}, []string{"bid_px", x.px},
		[]string{"ask_px", x.px}, []string{"ask_qty", x.qty})
	if err != nil {
		return nil, err
	}
	symbol, keys := x.symbolColumn()
	w := &quoteWriter{execution: x, partitions: len(x.view.Snapshots) > 1, symbols: symbol != nil}
	columns = slices.Insert(columns, 1, symbol...)
	columns = slices.Insert(columns, 0, printing.ResultColumn{Name: "seq", Kind: schema.U64})
	if w.partitions {
		columns = slices.Insert(columns, 0, countColumn("partition"))
	}
	w.symbolAt = slices.IndexFunc(columns, func(c printing.ResultColumn) bool { return c.Name == "ts" }) + 1
	w.p, err = x.printer(columns, keys)
	return w, err
}

// flush gives up the scan slot and writes the pending quotes.
func (w *quoteWriter) flush() error {
	w.yieldSlot()
	err := w.writeEvents()
	if err == nil && !w.begun {
		w.begun, err = true, w.w.Begin(w.p.Head())
	}
	if err != nil {
		return err
	}
	for _, quote := range w.pending {
		sym := w.p.Instrument(w.symbolAt, quote.Instrument)
		w.p.Begin(func(int) query.Value { return sym })
		if w.partitions {
			w.p.Row.Int(int64(quote.Stream))
		}
		w.p.Row.Uint(uint64(quote.Seq))
		w.p.Time(quote.Time)
		if w.symbols {
			w.p.Row.Buf = append(w.p.Row.Buf, quote.InstrumentText...)
			w.p.Cell(sym)
		}
		w.p.Cells(quote.Bid.Quantity, quote.Bid.Price, quote.Ask.Price, quote.Ask.Quantity)
		if err := w.p.End(w.w.Write); err != nil {
			return err
		}
	}
	w.pending = w.pending[:0]
	return nil
}
