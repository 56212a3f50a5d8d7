package query

import (
	"context"
	"errors"
	"math"
	"slices"
	"sort"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/memo"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/internal/trading/plain"
	"example.com/ledger/stream"
)

// Nearly all orders of a stream are plain and closed. One quick pass finds those, and a list of open orders then
// replays only the records of the others. Package plain has the rules of that pass.

// lingeringOrders is plain.Options.Lingering. A request comes too late by milliseconds.
const lingeringOrders = 1024

// errNotPlain means that the pass cannot spare the replay of all records, or would not be worth it.
var errNotPlain = errors.New("query: too few orders are plain")

// replayKept returns a finished run that has all orders that may be open. It returns nil if that takes a replay of all
// records, which then also meets any error again.
func (r *orderRun) replayKept(ctx context.Context) *orderRun {
	if (r.q.storedRecords() < markedLeast && !memo.From(ctx).IsEager) || !r.mayPass() {
		return nil
	}
	kept, isUnordered, err := r.findKept(ctx, lingeringOrders)
	if err != nil {
		return nil
	}
	narrow := *r
	narrow.isUnordered = r.isUnordered || isUnordered
	f, err := narrow.replayPicked(ctx, kept)
	if err != nil {
		return nil
	}
	f.table.ForgetStrays()
	f.among = kept
	return f
}

// mayPass reports whether package plain knows the form of the run's records, and whether the run can be replayed in
// part.
func (r *orderRun) mayPass() bool {
	mayDoubtAny := r.isDoubted != nil && !r.q.env.ChecksFills // a named query doubts only what an amendment names
	hasMixedForms := (r.own.states != nil) != r.HoldsStates || (r.HoldsStates && (r.IsReports || r.fills != nil))
	if !r.o.Open || r.o.Events != nil || mayDoubtAny || hasMixedForms {
		return false
	}
	l, ok := r.links()
	return ok && !slices.ContainsFunc(l.snapshots(), func(v *stream.Snapshot) bool {
		if r.q.several == nil {
			return v.Horizon() > 0
		}
		isSorted, _ := TimesSorted(v) // the merge of other partitions depends on the records that are left out
		return v.Horizon() > 0 || !isSorted
	})
}

// An orderPass is one pass over the records of a run.
type orderPass struct {
	*plain.Pass
	run        *orderRun
	mem        *Budget
	own, fills *passSource // fills may be nil
	unsettled  int64       // the orders with a record from this time on are kept
	clock      passClock

	// These are for a stream of fills.
	nextFills  func() (*Rows, error, bool)
	nextFill   int           // the first row of the current fills that the pass has not taken
	hasMatched bool          // a trade has found its order
	named      []recordPlace // the records that a fill has named before the pass came to them
}

// findKept returns the records of the orders that are not plain and closed, numbered as the links of the run do.
// isUnordered means that a replay of all records would go by time.
func (r *orderRun) findKept(ctx context.Context, lingering int) (_ picks, isUnordered bool, err error) {
	p := &orderPass{run: r, mem: r.q.budget.Step(), unsettled: math.MaxInt64}
	defer p.mem.Reset()
	p.Pass = plain.New(plain.Options{HasLastFills: r.HasLastFills, TradesInOrders: r.TradesInOrders,
		FillsHaveSymbols: r.FillsHaveSymbols, SidesAgree: r.SidesAgree && r.HasSides, Lingering: lingering,
		KeepsNamesakes: r.IsReports || (r.fills != nil && !r.BySeq)}, p.mem)
	if r.UnsettledSince != nil {
		p.unsettled = *r.UnsettledSince
	}
	p.own = newPassSource(r.own, 1)
	if r.fills == nil {
		err = p.takeAll(ctx)
	} else {
		p.fills = newPassSource(r.fills, len(r.fills.names))
		err = p.takeAllWithFills(ctx)
	}
	if err != nil {
		return nil, false, err
	}
	p.keepNamed()
	count, err := p.Settle()
	if err != nil {
		return nil, false, err
	}
	all, _ := p.Counts()
	if isUnordered, err = p.clock.isUnordered(all, count); err != nil {
		return nil, false, err
	}
	kept, err := p.keptRecords()
	return kept, isUnordered, err
}

// takeAll gives each record of the stream of orders to the pass.
func (p *orderPass) takeAll(ctx context.Context) error {
	take := p.takeRequests
	switch {
	case p.run.IsReports:
		take = p.takeReports
	case p.run.HoldsStates:
		take = p.takeStates
	}
	for rows, err := range p.own.rows(ctx, p.own.fields...) {
		if err == nil {
			err = p.own.load(rows)
		}
		if err == nil {
			err = p.Reserve(rows.n)
		}
		if err == nil {
			p.Prefetch(p.own.scopes[:rows.n], p.own.ids[0][:rows.n])
			err = take(rows)
		}
		if err == nil {
			err = p.own.recordUpTo(p.mem, rows.n)
		}
		if err != nil {
			return err
		}
		if orders, odd := p.Counts(); odd > max(orders/2, generationMost) {
			return errNotPlain
		}
	}
	if p.own.hasGap {
		return errNotPlain
	}
	return nil
}

// keepNamed keeps the orders about which an amendment or the opening says more than their records do.
func (p *orderPass) keepNamed() {
	for _, at := range slices.Concat(p.run.amendedPlaces(), p.named) {
		p.keepRecord(at.stream, at.seq)
	}
	opening := p.run.opening
	if opening == nil {
		return
	}
	for at := range opening.unsure {
		p.keepRecord(at.Stream, stream.Seq(at.Seq))
	}
	for first, parts := range map[int][]carriedPart{0: opening.orders, len(p.own.numbers): opening.fills} {
		for i, part := range parts {
			for _, seq := range part.Seqs {
				p.keepRecord(first+i, seq)
			}
			for _, run := range part.runs {
				for seq := run.first; seq < run.end; seq++ {
					p.keepRecord(first+i, seq)
				}
			}
		}
	}
}

// allNumbers returns the orders of the records of each snapshot.
func (p *orderPass) allNumbers() []recordNumbers {
	if p.fills == nil {
		return p.own.numbers
	}
	return slices.Concat(p.own.numbers, p.fills.numbers)
}

// keepRecord keeps a record and its orders, if the pass has read it.
func (p *orderPass) keepRecord(snapshot int, seq stream.Seq) {
	source := p.own
	if snapshot >= len(source.numbers) {
		source, snapshot = p.fills, snapshot-len(source.numbers)
	}
	numbers := &source.numbers[snapshot]
	if at, found := numbers.find(uint64(seq)); found {
		for i := range numbers.width {
			n := numbers.list.At(at + i)
			p.Keep(*n)
			*n = max(*n, plain.Kept)
		}
	}
}

// keptRecords returns the records with a kept order. It fails if those are most of all.
func (p *orderPass) keptRecords() (picks, error) {
	var kept picks
	count, all := 0, 0
	for _, numbers := range p.allNumbers() {
		var spans set
		for seq := range numbers.keptBy(p.Pass) {
			count++
			if last := len(spans) - 1; last >= 0 && spans[last].hi+1 == seq {
				spans[last].hi = seq
			} else if err := budget.Append(p.mem, (*[]span)(&spans), span{seq, seq}); err != nil {
				return nil, err
			}
		}
		kept, all = append(kept, spans), all+int(numbers.count/numbers.width)
	}
	if count > max(all/2, linkedLeast) {
		return nil, errNotPlain
	}
	return kept, nil
}

// A passClock notices execution reports that are older than those of many earlier orders, as in the log of an earlier
// day. A replay of all reports then goes by time, because it has evicted those orders. That changes the order of its
// rows.
type passClock struct {
	batches []clockedBatch
	behind  int // the most orders that have begun between a batch and a later batch with an older report
}

type clockedBatch struct {
	latest int64 // of the reports up to the batch's end
	orders int
}

// observe measures how many orders the times of a batch lag behind. orders is the number of orders after the batch.
func (c *passClock) observe(times []int64, orders int) {
	if len(times) == 0 {
		return
	}
	earliest, latest := slices.Min(times), slices.Max(times)
	if n := len(c.batches); n > 0 {
		latest = max(latest, c.batches[n-1].latest)
		if i := sort.Search(n, func(i int) bool { return c.batches[i].latest > earliest }); i < n {
			c.behind = max(c.behind, c.batches[n-1].orders-c.batches[i].orders)
		}
	}
	c.batches = append(c.batches, clockedBatch{latest, orders})
}

// isUnordered reports whether the records are so far out of time order that a replay would sort them. It returns
// errNotPlain if only a replay can tell.
func (c *passClock) isUnordered(all, kept int) (bool, error) {
	switch {
	case c.behind < generationMost/8:
		return false, nil
	case c.behind > 2*generationMost && kept < all/(2*orders.ManyOpenShare):
		return true, nil
	}
	return false, errNotPlain
}
