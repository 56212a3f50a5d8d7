package fix

import (
	"hash/maphash"
	"math"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// This file finds how long an order lasts. Many venues do not repeat the TimeInForce of a request in their reports, so
// a report without one takes that of its NewOrderSingle or its OrderCancelReplaceRequest, if the log has the request.

// A lifetime has the TimeInForce, ExpireDate and ExpireTime of an order. Each is 0 if it is not stated.
type lifetime struct {
	timeInForce byte
	lastDay     uint32 // as in 20261013
	expiresAt   uint32 // a Unix time
}

// requestsMax limits the memory for requests whose orders no report ends.
const requestsMax = 1 << 20

var requestSeed = maphash.MakeSeed()

// requestKey identifies the request with a ClOrdID that a client has sent to a venue.
func requestKey(client, venue, id []byte) uint64 {
	key := maphash.Bytes(requestSeed, client)*spread + maphash.Bytes(requestSeed, venue)
	return key*spread + maphash.Bytes(requestSeed, id)
}

// lifetimeIn returns what a message itself states.
func lifetimeIn(m *Message) lifetime {
	const dateDigits = len("20261012")
	l := lifetime{timeInForce: m.char(timeInForce)}
	end := m.value(m.first(expireDate, expireTime))
	if len(end) < dateDigits {
		return l
	}
	if date, isDate := wholeNumber(end[:dateDigits]); isDate {
		l.lastDay = uint32(date)
	}
	c := clock{unit: schema.Millisecond, round: true}
	at, err := c.parse(m.value(expireTime))
	seconds := at / c.unit.PerSecond()
	if err == nil && seconds > 0 && seconds <= math.MaxUint32 {
		l.expiresAt = uint32(seconds)
	}
	return l
}

// seeRequest remembers the lifetime that a request asks for. In FIX, an order without a TimeInForce is a day order. A
// replacement without one leaves the order as it was.
func (p *Mapper) seeRequest(m *Message) {
	if !m.has(clOrdID) {
		return
	}
	client, venue := m.value(senderCompID), m.value(targetCompID)
	asked := lifetimeIn(m)
	switch {
	case asked.timeInForce != 0:
	case asked.lastDay != 0:
		asked.timeInForce = '6'
	case m.char(msgType) == 'D':
		asked.timeInForce = '0'
	default:
		asked = p.requests[requestKey(client, venue, m.value(origClOrdID))]
	}
	if len(p.requests) >= requestsMax {
		clear(p.requests)
	}
	p.requests[requestKey(client, venue, m.value(clOrdID))] = asked
}

// lifetimeOf returns the lifetime of a report's order, and forgets the request of an order that has ended.
func (p *Mapper) lifetimeOf(m *Message, r *Report) lifetime {
	stated := lifetimeIn(m)
	if len(p.requests) == 0 {
		return stated
	}
	key := requestKey(m.value(targetCompID), m.value(senderCompID), m.value(clOrdID))
	asked := p.requests[key]
	if r.Closed {
		delete(p.requests, key)
	}
	switch {
	case m.char(execType) == 'D': // the venue restates the order by itself, and the request no longer describes it
		if stated != (lifetime{}) {
			delete(p.requests, key)
		}
	case stated.lastDay != 0:
	case stated.timeInForce == 0, stated.timeInForce == asked.timeInForce:
		return asked
	}
	return stated
}

// setDuration gives a report of some trading day shapes.FlagDay, shapes.FlagLasting or 0, and the expiry of its order.
// Many senders leave TimeInForce out of their reports whatever it is, so a report without one has no duration. A
// replacement or a restatement may extend an order by its date alone.
func (p *Mapper) setDuration(m *Message, r *Report, day int64) {
	l := p.lifetimeOf(m, r)
	stated := l.timeInForce
	isChange := m.char(execType) == '5' || m.char(execType) == 'D'
	if stated == 0 && isChange && (m.has(expireDate) || m.has(expireTime)) {
		stated = '6'
	}
	switch stated {
	case '0', '2', '3', '4', '7': // day, at the opening, immediate or cancel, fill or kill, at the close
		r.duration = shapes.FlagDay
	case '5', '8', '9': // till, through or at the day's crossing
		r.duration = shapes.FlagDay
	case '1':
		r.duration = shapes.FlagLasting
	case '6': // good till date
		switch {
		case l.lastDay == 0:
			r.duration = shapes.FlagLasting
		case int64(l.lastDay) > day:
			r.duration, r.totals.Expiry, r.totals.ExpiresAt = shapes.FlagLasting, l.lastDay, l.expiresAt
		case l.timeInForce != 0: // without one, the sender may write the date of the report into each
			r.duration, r.totals.ExpiresAt = shapes.FlagDay, l.expiresAt
		}
	}
}
