package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Live answers questions about the present of one account, usually in microseconds. Each answer is that of the query
// positions or orders, and includes every append that has returned. The first call of a method runs that query.
//
// The state is in the program's Store or, for a remote location, in the server. A Live needs no Close, lasts as long as
// its streams are open, and is safe for concurrent use.
type Live struct {
	orders, fills *Stream // they may be the same
	method        string
	lacksSymbols  bool // the stream of the fills has no such field
}

// LiveOptions are the settings of LiveWith.
type LiveOptions struct {
	// Fills has the trades of a stream of requests. Positions then come from Fills, and open orders from both streams.
	// From then on, retention keeps the open orders of the two streams.
	Fills *Stream
	// Method is the cost method, fifo or average. "" means fifo.
	Method string
}

// A Position is a row of the query positions. A value that the records do not decide is null, and Note says why.
type Position struct {
	Symbol       string      // "" if the stream has no such field
	Quantity     query.Value // below 0 if short
	Cost         query.Value // of the open quantity
	Realised     query.Value
	Bought, Sold query.Value
	Trades       int64 // 0 if the records do not decide it
	Note         string
}

// An OpenOrder is a row of the query orders. A value that the records do not give is null, empty or the zero time.
type OpenOrder struct {
	ID, Client, Symbol            string
	Side                          string // such as buy or sell
	Price, Quantity, Filled, Open query.Value
	AveragePrice                  query.Value
	Status                        string // pending, open, partial or unknown
	Entry, FirstFill, Last        time.Time
	Note                          string
}

// Live returns the live view of a stream of reports, states or fills.
//
//	live, err := reports.Stream().Live(ctx)
//	position, err := live.Position(ctx, "alice", "ACME")
func (s *Stream) Live(ctx context.Context) (*Live, error) { return s.LiveWith(ctx, LiveOptions{}) }

// LiveWith is Live with options. An unknown method is a *report.ArgumentError.
func (s *Stream) LiveWith(ctx context.Context, o LiveOptions) (*Live, error) {
	l := &Live{orders: s, fills: cmp.Or(o.Fills, s), method: o.Method}
	_, err := report.Request{Name: "positions", Args: report.Args{"method": o.Method}}.Definition()
	if err := cmp.Or(s.usable(ctx), l.fills.usable(ctx), err); err != nil {
		return nil, s.store.reworded(err, queryNames)
	}
	s.pairWith(ctx, l.fills)
	l.lacksSymbols = !roles.Resolve(l.fills.Versions(), l.fills.Schema(), nil, nil).Has(roles.Symbol)
	return l, nil
}

// Position returns an account's position in a symbol. Its values are 0 if the account has not traded the symbol. The
// account "" has the records without an account. Give "" for the symbol if the stream has no such field, and a number
// in decimal digits.
//
// The errors are those of Stream.Query. With report.ErrUndecided, the position has the values that are known.
func (l *Live) Position(ctx context.Context, account, symbol string) (Position, error) {
	if symbol == "" && !l.lacksSymbols {
		return Position{}, fmt.Errorf("%w: %s has symbols, so a position needs one", stream.ErrOption, l.fills.Name())
	}
	zero := query.WholeValue(0)
	p := Position{Symbol: symbol, Quantity: zero, Cost: zero, Realised: zero, Bought: zero, Sold: zero}
	err := l.eachPosition(ctx, account, symbol, func(found report.Position) { p = Position(found) })
	if err != nil && !errors.Is(err, report.ErrUndecided) {
		return Position{}, err
	}
	return p, err
}

// Positions returns an account's position in each symbol that it has traded, including the flat ones, in the order of
// the query positions. The account and the errors are as in Position.
func (l *Live) Positions(ctx context.Context, account string) ([]Position, error) {
	list := []Position{}
	err := l.eachPosition(ctx, account, "", func(found report.Position) { list = append(list, Position(found)) })
	if err != nil && !errors.Is(err, report.ErrUndecided) {
		return nil, err
	}
	return list, err
}

func (l *Live) eachPosition(ctx context.Context, account, symbol string, visit func(report.Position)) error {
	if err := l.fills.usable(ctx); err != nil {
		return err
	}
	lookup := report.Lookup{Account: cmp.Or(account, codetext.None), Symbol: symbol, Method: l.method}
	if source := l.fills.Source(); isLocal(source) {
		if ok, err := l.fills.store.live.Positions(ctx, source, lookup, visit); ok {
			return err
		}
	}
	t := new(report.Table)
	args := report.Args{"account": lookup.Account, "symbol": symbol, "method": l.method}
	err := l.fills.QueryWith(ctx, report.Request{Name: "positions", Args: args}, t, QueryOptions{})
	if err != nil && !errors.Is(err, report.ErrUndecided) {
		return err
	}
	for _, cells := range t.Rows {
		var p Position
		for i, cell := range cells {
			if bad := p.set(t.Columns[i].Name, cell); bad != nil {
				return bad
			}
		}
		visit(report.Position(p))
	}
	return err
}

// isLocal reports whether a source's view is in this process. Asking it directly spares the checks of a request.
func isLocal(source report.Source) bool {
	_, isRemote := source.(executor)
	return !isRemote
}

// OpenOrders returns an account's orders that can still trade, or may, oldest first. The account is as in Position.
//
// The errors are those of Stream.Query. With report.ErrUndecided, the list is complete, and some values are unknown.
func (l *Live) OpenOrders(ctx context.Context, account string) ([]OpenOrder, error) {
	if err := cmp.Or(l.orders.usable(ctx), l.fills.usable(ctx)); err != nil {
		return nil, err
	}
	source, lookup := l.orders.Source(), report.Lookup{IsOfOrders: true, Account: cmp.Or(account, codetext.None)}
	if l.orders != l.fills {
		lookup.Fills = l.fills.Source()
	}
	list := []OpenOrder{}
	add := func(o *report.OpenOrder, count int) { list = append(slices.Grow(list, count-len(list)), OpenOrder(*o)) }
	if isLocal(source) && isLocal(lookup.Fills) {
		if ok, err := l.orders.store.live.OpenOrders(ctx, source, lookup, add); ok {
			return list, err
		}
	}
	return l.queryOrders(ctx, lookup.Account)
}

func (l *Live) queryOrders(ctx context.Context, account string) ([]OpenOrder, error) {
	var o QueryOptions
	if l.orders != l.fills {
		o.Streams = map[string]*Stream{"fills": l.fills}
	}
	t, r := new(report.Table), report.Request{Name: "orders", Args: report.Args{"account": account, "open": "true"}}
	err := l.orders.QueryWith(ctx, r, t, o)
	if err != nil && !errors.Is(err, report.ErrUndecided) {
		return nil, err
	}
	list := make([]OpenOrder, len(t.Rows))
	for k, cells := range t.Rows {
		for i, cell := range cells {
			if bad := list[k].set(t.Columns[i].Name, cell); bad != nil {
				return nil, bad
			}
		}
	}
	return list, err
}

func (p *Position) set(column, cell string) (err error) {
	switch column {
	case "sym":
		p.Symbol = cell
	case "quantity":
		p.Quantity, err = query.ParseValue(cell)
	case "cost":
		p.Cost, err = query.ParseValue(cell)
	case "realised":
		p.Realised, err = query.ParseValue(cell)
	case "bought":
		p.Bought, err = query.ParseValue(cell)
	case "sold":
		p.Sold, err = query.ParseValue(cell)
	case "trades":
		p.Trades, err = strconv.ParseInt(cmp.Or(cell, "0"), 10, 64)
	case "note":
		p.Note = cell
	}
	return err
}

func (o *OpenOrder) set(column, cell string) (err error) {
	if cell == "" {
		return nil
	}
	switch column {
	case "order":
		o.ID = cell
	case "client":
		o.Client = cell
	case "sym":
		o.Symbol = cell
	case "side":
		o.Side = cell
		if code, notCode := strconv.ParseUint(cell, 10, 8); notCode == nil { // the standard one
			o.Side = shapes.Side(code).String()
		}
	case "px":
		o.Price, err = query.ParseValue(cell)
	case "qty":
		o.Quantity, err = query.ParseValue(cell)
	case "filled":
		o.Filled, err = query.ParseValue(cell)
	case "open":
		o.Open, err = query.ParseValue(cell)
	case "avg_px":
		o.AveragePrice, err = query.ParseValue(cell)
	case "status":
		o.Status = cell
	case "entry_ts":
		o.Entry, err = time.Parse(time.RFC3339, cell)
	case "first_fill_ts":
		o.FirstFill, err = time.Parse(time.RFC3339, cell)
	case "last_ts":
		o.Last, err = time.Parse(time.RFC3339, cell)
	case "note":
		o.Note = cell
	}
	return err
}
