package plain

import (
	"math"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
)

// A Number identifies an order within a Pass.
type Number uint32

// These two numbers belong to no order. A caller may use them for a record that is never needed, or always.
const (
	None Number = iota
	Kept
	firstNumber
)

// IDs are the hashes of a record's IDs. The hash of an empty ID is 0.
type IDs struct {
	Scope                uint64 // of the further fields that identify an order, such as the session
	Order, Client, Prior uint64
}

// Options say what the records are.
type Options struct {
	// HasLastFills, TradesInOrders, FillsHaveSymbols and SidesAgree are those of orders.Rules.
	HasLastFills, TradesInOrders, FillsHaveSymbols, SidesAgree bool
	// KeepsNamesakes keeps each order that has the OrderID of a kept order in another scope.
	KeepsNamesakes bool
	// Lingering is the number of closed orders that can still get a record, such as a cancellation that is too late.
	// A record of an older order makes that order odd. It must be positive.
	Lingering int
}

// A Pass follows the orders of a stream. It remembers the details of an order only until shortly after its end, so they
// stay in the processor's cache. Of a forgotten order, only the hashes of its IDs remain.
type Pass struct {
	Options
	mem    *budget.Budget
	table  table
	closed []uint32 // the places of the lingering orders; a ring, once it is full
	oldest int      // in closed
	fates  budget.PagedList[fate]
	next   Number
	odd    int // the number of odd orders
	ids    idLog

	firstScope uint64
	hasScopes  bool   // the records have more than one scope
	prefetched uint64 // keeps the compiler from omitting the loads of Prefetch
}

// A fate is one of these constants, or else the place of an order in the table.
type fate uint32

const (
	forgotten fate = 0 // it was plain and closed
	kept      fate = math.MaxUint32
)

// An order has what the next record must agree with.
type order struct {
	key                   uint64 // see keyOf
	client, lastClient    uint64 // the order's ClOrdID, and the last one that was logged for it
	account, symbol, side int64
	total                 int64 // the filled quantity
	size                  int64 // the whole quantity in reports, and the open quantity in requests
	time                  int64 // of the last report, or of the last replacing request
	number                Number
	day                   uint32

	isOdd, isClosed bool
	isSealed        bool // states: no record may follow the end
	hasClients      bool // reports: the order has had several ClOrdIDs
	isReplaced      bool // requests: time is set
	awaitsAnswer    bool // requests: a rejection would leave the order closed
	awaitsNew       bool // requests: a record of the kind New would only acknowledge the order
}

// New returns a Pass that charges its memory to mem.
func New(o Options, mem *budget.Budget) *Pass { return &Pass{Options: o, mem: mem, next: firstNumber} }

// Reserve allocates the memory for n further records. Call it before giving those records to the Pass.
func (p *Pass) Reserve(n int) error {
	if err := p.table.reserve(p.mem, n); err != nil {
		return err
	}
	if err := p.fates.Extend(p.mem, int(p.next)+n); err != nil {
		return err
	}
	const idsPerRecord = 3
	return p.ids.list.Extend(p.mem, int(p.ids.count)+idsPerRecord*n)
}

// Prefetch loads what the records with some OrderIDs will need into the processor's cache. Its loop has no branch, so
// the misses overlap.
func (p *Pass) Prefetch(scopes, ids []uint64) {
	slots, orders, sum := p.table.slots, p.table.orders, uint64(0)
	for i, id := range ids {
		sum += orders[uint32(slots[keyOf(scopes[i], id)>>32&uint64(len(slots)-1)])].key
	}
	p.prefetched = sum
}

// Counts returns the number of orders so far, and of those that are already known to be odd.
func (p *Pass) Counts() (orders, odd int) { return int(p.next - firstNumber), p.odd }

// keyOf returns what identifies an OrderID.
func keyOf(scope, id uint64) uint64 { return keytable.Hash(scope + id) }

// orderWith returns the order with an OrderID, which may be a new one.
func (p *Pass) orderWith(scope, id uint64) (_ *order, isNew bool) {
	key := keyOf(scope, id)
	slot, place := p.table.find(key)
	if place != 0 {
		return &p.table.orders[place], false
	}
	if p.next == firstNumber {
		p.firstScope = scope
	}
	p.hasScopes = p.hasScopes || scope != p.firstScope
	place = p.table.insert(slot, key)
	o := &p.table.orders[place]
	o.number = p.next
	*p.fates.At(uint32(p.next)) = fate(place)
	p.next++
	p.ids.addOrderID(key, id, o.number)
	if id == 0 {
		p.doubt(o)
	}
	return o, true
}

// logClient remembers that an order has used a ClOrdID.
func (p *Pass) logClient(o *order, scope, id uint64) {
	if id != 0 && id != o.client && id != o.lastClient {
		o.lastClient = id
		p.ids.add(loggedID{key: keytable.Hash(keyOf(scope, id)), order: o.number})
	}
}

// doubt notes that an order is not plain. The order then stays in the table, and is kept.
func (p *Pass) doubt(o *order) {
	if !o.isOdd {
		o.isOdd = true
		p.odd++
	}
}

// close notes that an order has ended. The last closed orders stay in the table for late records, so close removes the
// order that has been closed longest, unless that order is not plain.
func (p *Pass) close(o *order) {
	if o.isClosed {
		return
	}
	o.isClosed = true
	place := uint32(*p.fates.At(uint32(o.number)))
	if len(p.closed) < p.Lingering {
		p.closed = append(p.closed, place)
		return
	}
	if old := &p.table.orders[p.closed[p.oldest]]; !old.isOdd {
		*p.fates.At(uint32(old.number)) = forgotten
		p.table.remove(old.key)
	}
	p.closed[p.oldest] = place
	p.oldest++
	if p.oldest == len(p.closed) {
		p.oldest = 0
	}
}

// remembered returns the order with a number, or nil if it is no longer in the table.
func (p *Pass) remembered(n Number) *order {
	if f := *p.fates.At(uint32(n)); f != forgotten && f != kept {
		return &p.table.orders[f]
	}
	return nil
}

// Keep keeps an order, for a reason that its records do not show. It must precede Settle.
func (p *Pass) Keep(n Number) {
	if n < firstNumber {
		return
	}
	if o := p.remembered(n); o != nil {
		p.doubt(o)
	} else {
		*p.fates.At(uint32(n)) = kept
	}
}

// Settle decides which orders are kept, and returns their number. Call it after the last record.
func (p *Pass) Settle() (count int, _ error) {
	if err := p.Reserve(0); err != nil {
		return 0, err
	}
	*p.fates.At(uint32(Kept)) = kept
	for n := firstNumber; n < p.next; n++ {
		if o := p.remembered(n); o != nil {
			f := kept
			if o.isClosed && !o.isOdd {
				f = forgotten
			}
			*p.fates.At(uint32(n)) = f
		}
	}
	if err := p.keepSharers(); err != nil {
		return 0, err
	}
	if p.KeepsNamesakes && p.hasScopes {
		if err := p.keepNamesakes(); err != nil {
			return 0, err
		}
	}
	return p.countKept(), nil
}

func (p *Pass) countKept() (count int) {
	for n := firstNumber; n < p.next; n++ {
		if p.IsKept(n) {
			count++
		}
	}
	return count
}

// IsKept reports whether an order may be open, or may matter to one that is. It must follow Settle.
func (p *Pass) IsKept(n Number) bool { return *p.fates.At(uint32(n)) == kept }

// takeOwner reports whether an account and a symbol agree with those of an order. 0 stands for an omitted value.
func (o *order) takeOwner(account, symbol int64) (agrees bool) {
	if account == o.account && symbol == o.symbol {
		return true
	}
	if o.account == 0 {
		o.account = account
	}
	if o.symbol == 0 {
		o.symbol = symbol
	}
	return (account == 0 || account == o.account) && (symbol == 0 || symbol == o.symbol)
}
