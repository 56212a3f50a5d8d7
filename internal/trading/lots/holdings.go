package lots

import (
	"fmt"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
)

// Rules say how Holdings book their trades.
type Rules struct {
	IsFIFO    bool  // otherwise a trade closes at the average cost
	Limit     int   // of the number of holdings
	Helpers   int   // the other Holdings of a parallel run, which hold back trades too
	FeeFactor int64 // from a trade's fee to the decimals in which fees are shared; 0 if there are no fees

	// InTwoPasses gives the totals of FIFO sooner, but allows neither lots, fees nor Open. See Holdings.Reverse.
	InTwoPasses bool
}

// Holdings are the positions of accounts in instruments.
type Holdings struct {
	rules  Rules
	mem    *budget.Budget
	keys   *keytable.Table // numbers the pairs of account and instrument
	shards []holdingShard
	legs   legBatch
	fees   *feeLots // may be nil
	sums   *sums    // replaces shards with Rules.InTwoPasses
}

// New returns Holdings without positions.
func New(rules Rules, mem *budget.Budget) *Holdings {
	hs := &Holdings{rules: rules, mem: mem, keys: keytable.New(2, nil, mem)}
	if rules.Helpers > 0 { // a sparse index for each shard would cost as much to build as it saves
		hs.keys = keytable.NewShard(2, nil, mem)
	}
	if rules.FeeFactor != 0 {
		hs.fees = &feeLots{mem: mem, isFIFO: rules.IsFIFO, factor: rules.FeeFactor}
	}
	if rules.InTwoPasses {
		hs.sums = new(sums)
	}
	return hs
}

// Keys returns the account and the instrument of each holding, by its number.
func (hs *Holdings) Keys() *keytable.Table { return hs.keys }

const legsMax = 512

// A legBatch holds trades from the view of one party each.
type legBatch struct {
	n                   int
	account, instrument [legsMax]uint64
	px, qty             [legsMax]int64 // qty is negative for a sale
	fee                 [legsMax]int64
	ids                 [legsMax]uint32
}

// Add takes one party's side of a trade. qty is negative for a sale, and 0 for a fee without a trade. Once IsFull
// holds, there is room for only one more.
func (hs *Holdings) Add(account, instrument, px, qty, fee int64) {
	b := &hs.legs
	n := b.n
	b.account[n], b.instrument[n], b.px[n], b.qty[n] = uint64(account), uint64(instrument), px, qty
	b.fee[n] = fee
	b.n++
}

// AddEach is Add for trades without fees, and calls Flush whenever that is due.
func (hs *Holdings) AddEach(accounts, instruments []uint64, px, qty []int64) error {
	if hs.sums != nil {
		return hs.sumUpEach(accounts, instruments, px, qty)
	}
	b := &hs.legs
	for done := 0; done < len(px); {
		n := copy(b.px[b.n:], px[done:])
		copy(b.qty[b.n:], qty[done:][:n])
		clear(b.fee[b.n:][:n])
		copy(b.account[b.n:], accounts[done:][:n])
		copy(b.instrument[b.n:], instruments[done:][:n])
		b.n, done = b.n+n, done+n
		if hs.IsFull() {
			if err := hs.Flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

// IsFull reports whether Flush is due.
func (hs *Holdings) IsFull() bool { return hs.legs.n >= legsMax-1 }

// removeFees removes the legs without a quantity, once their holdings are found and their fees are booked.
func (b *legBatch) removeFees() {
	kept := 0
	for i := range b.n {
		if b.qty[i] != 0 {
			b.px[kept], b.qty[kept], b.ids[kept] = b.px[i], b.qty[i], b.ids[i]
			kept++
		}
	}
	b.n = kept
}

// find returns the indexes of at most legsMax holdings, and creates those that are new.
func (hs *Holdings) find(accounts, instruments []uint64) ([]uint32, error) {
	ids := hs.legs.ids[:len(accounts)]
	if err := hs.keys.Insert([][]uint64{accounts, instruments}, ids); err != nil {
		return nil, err
	}
	if hs.keys.Len() > hs.rules.Limit {
		return nil, fmt.Errorf("%w: more than %d positions", budget.ErrTooMany, hs.rules.Limit)
	}
	for hs.sums == nil && len(hs.shards)*shardHoldings < hs.keys.Len() {
		holdings, err := budget.MakeDense[holding](hs.mem, shardHoldings)
		if err != nil {
			return nil, err
		}
		hs.shards = append(hs.shards, holdingShard{holdings: (*[shardHoldings]holding)(holdings)})
	}
	return ids, nil
}

func (hs *Holdings) holding(id uint32) (*holding, *lotPool) {
	s := &hs.shards[id/shardHoldings]
	return &s.holdings[id%shardHoldings], &s.lots
}

// Flush passes the batch to the shards.
func (hs *Holdings) Flush() error {
	b := &hs.legs
	if b.n == 0 {
		return nil
	}
	if hs.sums != nil {
		n := b.n
		b.n = 0
		return hs.sumUp(b.account[:n], b.instrument[:n], b.px[:n], b.qty[:n])
	}
	ids, err := hs.find(b.account[:b.n], b.instrument[:b.n])
	if err != nil {
		return err
	}
	for i := 0; i < b.n && hs.fees != nil; i++ {
		if err := hs.fees.book(ids[i], b.px[i], b.qty[i], b.fee[i]); err != nil {
			return err
		}
	}
	if hs.fees != nil {
		b.removeFees()
	}
	buffers := len(hs.shards) * (1 + hs.rules.Helpers)
	for i := b.scatter(hs.shards, 0); i < b.n; i = b.scatter(hs.shards, i) {
		if err := hs.shards[ids[i]/shardHoldings].makeRoom(hs.mem, hs.rules.IsFIFO, buffers); err != nil {
			return err
		}
	}
	b.n = 0
	return nil
}

// scatter appends the legs from i on to their shards, and returns the first one whose shard is full.
//
//go:noinline
func (b *legBatch) scatter(shards []holdingShard, i int) int {
	for ; i < b.n; i++ {
		s := &shards[b.ids[i]/shardHoldings]
		n := len(s.pending)
		if n == cap(s.pending) {
			break
		}
		s.pending = s.pending[:n+1]
		s.pending[n] = pendingLeg{b.px[i], b.qty[i], b.ids[i] % shardHoldings}
	}
	return i
}
