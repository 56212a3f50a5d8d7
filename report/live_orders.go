package report

import (
	"cmp"
	"context"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// liveOrders are the printed rows of the open orders. They implement query.OrderWatcher.
type liveOrders struct {
	query     *orderQuery // that has ended; it prints the rows
	printer   *printing.Results
	columns   []Column
	accounts  liveNames
	byAccount map[string][]liveOrder // each by its first record
	accountOf map[stream.Seq]string
}

type liveOrder struct {
	first       stream.Seq
	cells       []string
	isUndecided bool
}

// orderAccountCell is the place of the column account in orderColumns.
const orderAccountCell = 2

// takeOrders begins the view with the result of the ordinary query.
func (v *liveView) takeOrders(ctx context.Context, r *liveRead, q *orderQuery, found foundOrders) (err error) {
	if len(found.doubts.trades)+len(found.doubts.stored)+len(found.doubts.byID) > 0 { // they concern later rows too
		return query.ErrNotLive
	}
	snapshots := []*stream.Snapshot{q.view.Snapshots[0]}
	if q.fills != nil {
		snapshots = append(snapshots, q.fills.Snapshots[0])
	}
	if err := v.catchUp(ctx, r.sources, snapshots); err != nil {
		return err
	}
	var watcher query.OrderWatcher = unwatched{}
	if r.IsOfOrders {
		v.open = &liveOrders{query: q, accounts: newLiveNames(q.execution, q.roles().Field(roles.Account)),
			byAccount: map[string][]liveOrder{}, accountOf: map[stream.Seq]string{}}
		if err := v.open.useDictionary(v.streams[0].dictionary); err != nil {
			return err
		}
		watcher = v.open
	}
	if v.orders, err = found.Live(ctx, v.memory, watcher); err != nil {
		return err
	}
	return v.useDictionaries()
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
func (l *liveOrders) Opened(first stream.Seq, o *query.Order) {
	l.query.printOrder(l.printer, o)
	row := liveOrder{first: first, cells: takeCells(l.printer), isUndecided: o.IsUndecided}
	account := l.accounts.keyOf(row.cells[orderAccountCell])
	list := l.byAccount[account]
	l.byAccount[account], l.accountOf[first] = slices.Insert(list, placeOfOrder(list, first), row), account
}

// Withdrawn implements query.OrderWatcher.
func (l *liveOrders) Withdrawn(first stream.Seq) {
	account := l.accountOf[first]
	list := l.byAccount[account]
	at := placeOfOrder(list, first)
	l.byAccount[account] = slices.Delete(list, at, at+1)
	delete(l.accountOf, first)
	if len(list) == 1 {
		delete(l.byAccount, account)
	}
}

func placeOfOrder(list []liveOrder, first stream.Seq) int {
	at, _ := slices.BinarySearchFunc(list, first, func(o liveOrder, first stream.Seq) int {
		return cmp.Compare(o.first, first)
	})
	return at
}

func (l *liveOrders) answer(account string) (Table, bool) {
	account = l.accounts.cellOf(account)
	list := l.byAccount[account]
	if len(list) == 0 && !l.accounts.isAsPrinted(account) {
		return Table{}, false
	}
	t := Table{Columns: l.columns, Rows: make([][]string, len(list))}
	for i, o := range list {
		if o.isUndecided {
			return Table{}, false
		}
		t.Rows[i] = o.cells
	}
	return t, true
}

// unwatched is the watcher of a view of positions, which follows the orders only for their repeats and busts.
type unwatched struct{}

// Opened implements query.OrderWatcher.
func (unwatched) Opened(stream.Seq, *query.Order) {}

// Withdrawn implements query.OrderWatcher.
func (unwatched) Withdrawn(stream.Seq) {}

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
