package flow

import (
	"time"

	"example.com/ledger/shapes"
)

// A Market makes order flow that resembles a day of Nasdaq: prices that walk, a spread of a few cents with orders on
// both sides of it, and more activity near the open and the close.
//
// It has the traders, the engine and the saved position of a Generator. What differs is that every decision refers
// to the symbol's fair price, so the book follows that price through the day. Trades tend to go its way and move it,
// which gives the makers the adverse selection that markouts measure.
type Market struct {
	*Generator
	hours *hours
}

// NewMarket makes n records (without end if n is negative) for so many symbols, from 1 to 65,536. A session begins
// at open and has SessionRecords records. Further records belong to the following weekdays.
func NewMarket(n, symbols int, seed uint64, open time.Time) *Market {
	g := NewGenerator(n, symbols, seed, open)
	return &Market{Generator: g, hours: newHours(open, g.random)}
}

// Next makes a record. After the last it returns io.EOF, and no other error.
func (m *Market) Next(o *shapes.Order) error { return m.next(o, m.tick, m.decide) }

// tick lets time pass. Most records follow the one before within microseconds, and the others wait for their turn.
func (m *Market) tick() {
	m.now += int64(MarketPause) + m.random.Int64N(int64(200*time.Microsecond))
	if m.chance(30) || m.seq%SessionRecords == 0 {
		m.now = max(m.now, m.hours.due(m.seq, m.random))
	}
}

// decide chooses what is sent, in about the proportions of a LOBSTER file: of a hundred records 48 limit orders,
// 45 cancels, 4 immediate-or-cancel orders, 2 prints and a reduction.
func (m *Market) decide(o *shapes.Order) {
	o.Side = shapes.Buy
	if m.chance(50) {
		o.Side = shapes.Sell
	}
	s, b := &m.symbols[o.Sym], m.market.Book(o.Sym)
	bid, hasBid := b.Best(shapes.Buy)
	ask, hasAsk := b.Best(shapes.Sell)
	switch p := m.random.IntN(100); {
	case !hasBid || !hasAsk || len(s.sent) < depth/2: // the book fills before anybody trades
		m.quote(o, s)
	case p < 4:
		m.trade(o, s, shapes.IOC, bid, ask)
	case p < 6:
		m.trade(o, s, shapes.Print, bid, ask)
	case p < 7 && m.reduce(o, s):
	case p < 40 && m.withdraw(o, s):
	case p < 60 && len(s.sent) >= depth && m.cancel(o, s):
	default:
		m.quote(o, s)
	}
}

// quote sends a limit order on its own side of the fair price: mostly within cents of it, sometimes far away.
func (m *Market) quote(o *shapes.Order, s *symbol) {
	o.Kind, o.Qty, o.Order = shapes.Limit, m.lots(), m.nextID()
	away := 1 + int32(m.random.IntN(12))
	if len(s.sent) >= depth/2 { // in a thinner book, a distant order could be the best one
		away += m.distance()
	}
	o.Px = max(s.fair-m.better(o.Side, away), 1)
	s.sent = append(s.sent, sent{o.Order, o.Side})
}

// withdraw cancels an order that the fair price has reached. It is false if there is none.
func (m *Market) withdraw(o *shapes.Order, s *symbol) bool {
	top := m.market.Book(o.Sym).Top(o.Side)
	if m.better(o.Side, top.Px-s.fair) < 0 {
		return false
	}
	o.Kind, o.Order = shapes.Cancel, top.Oldest
	return true
}

// trade takes the best price of the other side, or meets a hidden order at that price or a cent inside it.
// Some takers know on which side of the middle the fair price is, and some trades move it.
func (m *Market) trade(o *shapes.Order, s *symbol, kind shapes.Kind, bid, ask int32) {
	if lead := 2*s.fair - bid - ask; m.better(o.Side, lead) < 0 && m.chance(25) {
		o.Side = o.Side.Opposite()
	}
	o.Kind, o.Qty, o.Px = kind, m.lots(), ask
	if o.Side == shapes.Sell {
		o.Px = bid
	}
	if kind == shapes.IOC {
		o.Order = m.nextID()
	} else if ask-bid > 2 && m.chance(50) {
		o.Px -= m.better(o.Side, 1)
	}
	if m.chance(60) {
		s.fair = max(s.fair+m.better(o.Side, 1), 1_00)
	}
}
