package report

import (
	"context"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
)

// liveOrders are the open orders. They implement query.OrderWatcher.
type liveOrders struct {
	query     *orderQuery // that has ended; it prints the rows
	printer   *printing.Results
	columns   []Column
	changes   *changeLog
	accounts  liveNames
	byAccount map[string][]*liveOrder // each by its place
	byPlace   map[query.OrderPlace]*liveOrder
}

type liveOrder struct {
	query.Order
	place query.OrderPlace
	names rowNames

	// These are nil until a request needs them.
	cells  []string
	values *OpenOrder
}

// The places of two columns in orderColumns.
const orderAccountCell, orderSymbolCell = 2, 3

// takeOrders begins the view with the result of the ordinary query.
func (v *liveView) takeOrders(ctx context.Context, r *liveRead, q *orderQuery, found foundOrders) (err error) {
	if r.IsOfOrders && q.hasLastingDoubts(found) {
		return query.ErrNotLive
	}
	views := []*View{q.view}
	if q.fills != nil {
		views = append(views, q.fills)
	}
	if err := v.catchUp(ctx, r, views...); err != nil {
		return err
	}
	var watcher query.OrderWatcher
	if r.IsOfOrders {
		v.open = &liveOrders{query: q, accounts: newLiveNames(q.execution, q.roles().Field(roles.Account)),
			changes: &v.changes, byAccount: map[string][]*liveOrder{}, byPlace: map[query.OrderPlace]*liveOrder{}}
		if err := v.open.useDictionary(v.streams[0].dictionary); err != nil {
			return err
		}
		watcher = v.open
	}
	v.hasAdoptedOrders = q.kept.isAdopted
	if v.orders, err = found.Live(ctx, v.memory, watcher); err != nil {
		return err
	}
	stored, release := storedViews(views)
	defer release()
	return v.useDictionaries(ctx, stored)
}

// hasLastingDoubts reports whether some doubt may concern later rows too.
func (q *orderQuery) hasLastingDoubts(found foundOrders) bool {
	if len(found.doubts.trades)+len(found.doubts.stored)+len(found.doubts.byID) > 0 {
		return true
	}
	d, err := q.ownDictionary()
	if err != nil {
		return true
	}
	// An entry of an import becomes a doubt with the first record of its symbol and day.
	return slices.ContainsFunc(q.own.ReadFIXMemory(d).Doubts, concernsOrders)
}

func (l *liveOrders) useDictionary(d *dictionary.Dictionary) (err error) {
	q := l.query
	q.loaded, q.nulls = d, q.absentKeys()
	_, keys := q.symbolColumn()
	if l.printer, err = q.printer(q.orderColumns(), keys); err == nil {
		l.columns = l.printer.Head()
	}
	return err
}

// Opened implements query.OrderWatcher.
func (l *liveOrders) Opened(place query.OrderPlace, found *query.Order) {
	o := &liveOrder{Order: *found, place: place}
	for _, text := range [...]*[]byte{&o.IDText, &o.ClientText, &o.AccountText, &o.SymbolText, &o.SourceText} {
		*text = slices.Clone(*text)
	}
	o.Notes = slices.Clone(o.Notes)
	o.names = rowNames{l.cell(orderAccountCell, o.AccountText, o.Account), l.cell(orderSymbolCell, o.SymbolText, o.Symbol)}
	account := l.accounts.keyOf(o.names.account)
	list := l.byAccount[account]
	l.byAccount[account], l.byPlace[place] = slices.Insert(list, placeOfOrder(list, place), o), o
	l.changes.add(o.names)
}

// cell returns an ID or a name as it is printed. Of the text and the value, one is empty.
func (l *liveOrders) cell(column int, text []byte, value query.Value) string {
	var buffer [64]byte
	return string(l.printer.AppendValue(append(buffer[:0], text...), column, value))
}

// Withdrawn implements query.OrderWatcher.
func (l *liveOrders) Withdrawn(place query.OrderPlace) {
	names := l.byPlace[place].names
	account := l.accounts.keyOf(names.account)
	list := l.byAccount[account]
	at := placeOfOrder(list, place)
	l.byAccount[account] = slices.Delete(list, at, at+1)
	delete(l.byPlace, place)
	if len(list) == 1 {
		delete(l.byAccount, account)
	}
	l.changes.add(names)
}

func placeOfOrder(list []*liveOrder, place query.OrderPlace) int {
	at, _ := slices.BinarySearchFunc(list, place, func(o *liveOrder, place query.OrderPlace) int {
		return o.place.Compare(place)
	})
	return at
}

// answer returns the orders of an account. ok is false if only the query can tell, or knows a remedy for a doubt.
func (l *liveOrders) answer(account string) (list []*liveOrder, ok bool) {
	account = l.accounts.cellOf(account)
	list = l.byAccount[account]
	if len(list) == 0 {
		return nil, l.accounts.isAsPrinted(account)
	}
	hasRemedy := func(note string) bool { return note == lacksFills || note == hasUnclearEvent || note == isOverruled }
	return list, !slices.ContainsFunc(list, func(o *liveOrder) bool {
		return o.IsUndecided && (len(o.Notes) == 0 || slices.ContainsFunc(o.Notes, hasRemedy))
	})
}

// failureOfOrders returns the error with which the query ends after some rows.
func failureOfOrders(list []*liveOrder) error {
	var log doubtLog
	for _, o := range list {
		log.cell(doubtsAbout(&o.Order)...)
	}
	return log.failure()
}

func (l *liveOrders) table(list []*liveOrder) Table {
	t := Table{Columns: l.columns, Rows: make([][]string, len(list))}
	for i, o := range list {
		if o.cells == nil {
			l.query.printOrder(l.printer, &o.Order)
			o.cells = takeCells(l.printer)
		}
		t.Rows[i] = o.cells
	}
	return t
}

// takeCells ends the row of a printer, and returns its cells.
func takeCells(p *printing.Results) []string {
	cells, text, start := make([]string, p.Row.Len()), string(p.Row.Buf), 0
	for i := range cells {
		end := start + len(p.Row.Cell(i))
		cells[i], start = text[start:end], end+1 // a comma follows each cell
	}
	p.Row.Reset()
	return cells
}
