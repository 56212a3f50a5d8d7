package report

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"example.com/ledger/query"
)

// viewsMax is the number of live views that a store or a server keeps.
const viewsMax = 64

// LiveViews answer requests for the positions or the open orders from memory. A view begins with the result of the
// ordinary query, and each request first gives it the new records, so appends pay nothing. The zero value is ready, and
// safe for concurrent use.
//
// Plumbing: exported only for Ledger's own backends and servers. Applications use store.Live.
type LiveViews struct {
	// IsEager builds a view again at once, however long its last build has taken. Then no clock decides who answers.
	IsEager bool

	mu     sync.Mutex
	views  []*liveView   // the one that was used last comes last
	memory *query.Budget // of all views together
	bases  liveBases
}

// Memory returns the bytes that the views have reserved.
func (vs *LiveViews) Memory() int64 {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	if vs.memory == nil {
		return 0
	}
	return vs.memory.Used()
}

// A Lookup is a request that a live view may answer.
type Lookup struct {
	// IsOfOrders asks for the query orders with the argument open, and not for positions.
	IsOfOrders bool
	// These are the arguments of the same names.
	Account, Symbol, Method, Fees string
	// Fills is the stream of the argument fills, or nil.
	Fills Source
}

// A viewKey says which result a view continues.
type viewKey struct {
	streams    [2][16]byte
	width      int // tells most versions of a schema apart, so that their readers do not replace each other's view
	isOfOrders bool
	isAverage  bool
	fees       string
}

// Answer returns the rows that Run would write, including all records that exist now. The caller must not change them.
// The error may be ErrUndecided. If ok is false, only Run can answer: the query fails, a doubt concerns other rows too,
// or no view can follow such streams.
func (vs *LiveViews) Answer(ctx context.Context, source Source, l Lookup, o Options) (t Table, ok bool, err error) {
	ok = vs.read(ctx, source, l, o, func(v *liveView) bool {
		if l.IsOfOrders {
			list, ok := v.open.answer(l.Account)
			if ok {
				t, err = v.open.table(list), failureOfOrders(list)
			}
			return ok
		}
		list, ok := v.positions.answer(rowNames{l.Account, l.Symbol})
		if ok {
			err = failureOfPositions(list)
			t = v.positions.table(list, err != nil)
		}
		return ok
	})
	return t, ok, err
}

// read calls answer with a view whose rows for a lookup include all records that exist now. It reports whether there
// is such a view, and whether answer has returned true.
func (vs *LiveViews) read(ctx context.Context, source Source, l Lookup, o Options, answer func(*liveView) bool) bool {
	r := &liveRead{Lookup: l, sources: []Source{source}, o: o}
	if l.Fills != nil {
		r.sources = append(r.sources, l.Fills)
	}
	defer r.closeViews()
	if !r.takeViews(ctx) {
		return false
	}
	key := viewKey{width: r.views[0].Snapshots[0].Schema().Width(), isOfOrders: l.IsOfOrders,
		isAverage: l.Method == "average", fees: l.Fees}
	for i, v := range r.views {
		key.streams[i] = v.ID
	}
	v := vs.view(key, source, o)
	if v == nil || !v.lock(ctx) {
		return false
	}
	defer v.unlock()
	return v.update(ctx, r) && answer(v)
}

// view returns the view with a key, which may be new. It returns nil if there is no room.
func (vs *LiveViews) view(key viewKey, source Source, o Options) *liveView {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	if at := slices.IndexFunc(vs.views, func(v *liveView) bool { return v.key == key }); at >= 0 {
		v := vs.views[at]
		vs.views = append(slices.Delete(vs.views, at, at+1), v)
		return v
	}
	if len(vs.views) == viewsMax {
		if !vs.views[0].retire() {
			return nil
		}
		vs.views = slices.Delete(vs.views, 0, 1)
	}
	if vs.memory == nil {
		vs.memory = query.NewBudget(nil, cmp.Or(o.MaxMemory, query.MemoryDefault))
	}
	v := &liveView{key: key, turn: make(chan struct{}, 1), memory: vs.memory.Step(), bases: &vs.bases,
		isEager: vs.IsEager}
	vs.views = append(vs.views, v)
	if upkept, ok := source.(upkeptSource); ok {
		upkept.NoteLiveView()
	}
	return v
}

// An upkeptSource is a Source whose writer can keep the marks up to date, from which the next view starts.
type upkeptSource interface{ NoteLiveView() }

// run writes the result of a request that a view can answer. isAnswered is false if it has written nothing.
func (vs *LiveViews) run(ctx context.Context, source Source, r Request, w Writer,
	o Options) (isAnswered bool, _ error) {
	l, ok := r.lookup()
	if !ok || l.Account == "" || vs == nil {
		return false, nil
	}
	if r.Args.has("fills") {
		if o.Open == nil {
			return false, nil
		}
		fills, err := o.Open(ctx, r.Args["fills"])
		if err != nil {
			return true, err
		}
		l.Fills = fills
	}
	t, ok, undecided := vs.Answer(ctx, source, l, o)
	if !ok {
		return false, nil
	}
	if err := w.Begin(slices.Clone(t.Columns)); err != nil {
		return true, err
	}
	if err := writeRows(w, t.Rows...); err != nil {
		return true, err
	}
	return true, undecided
}

func writeRows(w Writer, rows ...[]string) error {
	var row Row
	for _, cells := range rows {
		row.Reset()
		for _, cell := range cells {
			row.Text(cell)
		}
		if err := w.Write(&row); err != nil {
			return err
		}
	}
	return nil
}

// hasCurrentRows reports whether the query's rows are a present state, which can be followed and kept in a view.
func (d Definition) hasCurrentRows() bool {
	return d.Name == positionsQuery.Name || d.Name == ordersQuery.Name
}

// lookup returns the request as a Lookup without its stream of fills. ok is false if it has any other argument.
func (r Request) lookup() (l Lookup, ok bool) {
	l = Lookup{IsOfOrders: r.Name == ordersQuery.Name, Account: r.Args["account"], Symbol: r.Args["symbol"],
		Method: r.Args["method"], Fees: r.Args["fees"]}
	for name, value := range r.Args {
		switch name {
		case "account", "symbol", "method", "fees", "open", "fills", AllowUnknown:
		default:
			if value != "" {
				return l, false
			}
		}
	}
	return l, l.IsOfOrders == r.Args.flag("open")
}
