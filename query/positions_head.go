package query

import (
	"context"
	"errors"
	"iter"
	"math"

	"example.com/ledger/internal/base/memo"
)

// A head has the positions of a prefix of a stream, so that a query only books the newer fills. It is a cache like the
// marks, and is bound to the records in the same way. The searches for amendments and doubts run as they do without it.
//
//	since the head                                     its position
//	no fill                                            is taken as it is
//	newer fills                                        is continued
//	a fill that is older than one in the head          is computed again
//	a bust, a correction or a fee of such a fill       is computed again
//
// A drop changes no position, so it leaves the head valid. positions_head_outdated.go finds the last two cases, and
// positions_head_saved.go has the encoding.

// A headRun is a positionRun that may continue a head, or leave one.
type headRun struct {
	*positionRun
	Head
	use      *memo.Use
	name     memo.Name
	old      *savedHead // nil if none is valid
	now      savedHead  // without positions
	mayLeave bool       // the query has all positions, and a new head is likely to be used
}

// A holdingKey has the account and the instrument of a position.
type holdingKey [2]uint64

func (p *Position) key() holdingKey { return holdingKey{p.Account, p.Instrument} }

var errNoHead = errors.New("query: the head does not apply")

// openHead looks for a head, which is the saved positions of an earlier query. It returns nil unless the run can
// continue a head, or is to save one.
func (p *positionRun) openHead(ctx context.Context) *headRun {
	if p.q.env.Head == nil || !p.q.mayHaveMarks(ctx) || memo.From(ctx).SkipsPrivate {
		return nil
	}
	h := &headRun{positionRun: p, Head: *p.q.env.Head, use: memo.From(ctx)}
	if h.describe() != nil { // booking meets the error again
		return nil
	}
	h.mayLeave = h.Selects == nil && p.o.Accounts == nil && h.use.IsWorthSaving(h.name)
	if !h.use.Find(h.name, h.accept) && !h.mayLeave {
		h.use.Searches.Add(1)
		return nil
	}
	return h
}

func (h *headRun) selects(key holdingKey) bool { return h.Selects == nil || h.Selects(key[0], key[1]) }

// positions computes the positions. It tries to continue the head, then to save a new head, and at last books all fills
// without one. Each attempt that fails gives its memory back, and leaves its error to the next.
func (h *headRun) positions(ctx context.Context) (iter.Seq[Position], error) {
	attempt := func(run func(context.Context, *positionRun) (iter.Seq[Position], error)) iter.Seq[Position] {
		p := h.within(h.q.budget.Step())
		list, err := run(ctx, p)
		if err != nil {
			p.q.budget.Reset()
			return nil
		}
		if h.o.Order != nil {
			*h.o.Order = *p.o.Order
		}
		return list
	}
	if h.old != nil {
		if list := attempt(h.continueOld); list != nil {
			return list, nil
		}
	}
	h.use.Searches.Add(1)
	if h.mayLeave && ctx.Err() == nil {
		if list := attempt(h.begin); list != nil {
			return list, nil
		}
	}
	return h.book(ctx)
}

// within returns a copy of p with other memory, and with its own conditions and FillOrder.
func (p *positionRun) within(mem *Budget) *positionRun {
	own, q, all := *p, *p.q, *p.all
	q.budget, all.budget, own.empty.mem = mem, mem, mem
	own.q, own.all, own.o.Order = &q, &all, new(FillOrder)
	return &own
}

// begin books all fills, and saves the positions as a new head.
func (h *headRun) begin(ctx context.Context, p *positionRun) (iter.Seq[Position], error) {
	p.o.Lots = p.o.Method == FIFO
	list, err := p.book(ctx)
	if err != nil {
		return nil, err
	}
	h.old = nil
	edits, err := h.compareEdits(ctx, map[holdingKey]bool{})
	if err != nil {
		return nil, err
	}
	return h.leave(ctx, p, list, edits)
}

// continueOld books the newer fills of the head's positions, and computes the outdated positions again.
func (h *headRun) continueOld(ctx context.Context, p *positionRun) (iter.Seq[Position], error) {
	outdated, edits, err := h.findOutdated(ctx)
	if err != nil {
		return nil, err
	}
	needsLots := p.o.Lots
	p.o.Lots = needsLots || (h.mayLeave && p.o.Method == FIFO) // a late fill may yet make a new head due
	old, err := h.old.open(p.q.budget, func(key holdingKey) bool { return h.selects(p.empty.presentKey(key)) })
	if err != nil {
		return nil, err
	}
	touched, newer, err := h.bookNewer(ctx, p, old, outdated)
	if err != nil {
		return nil, err
	}
	isDue := h.mayLeave && h.isDue(outdated)
	if !isDue && !needsLots {
		p.o.Lots, newer = false, withoutLots(newer)
	}
	untouched, err := old.list(p.o.Lots, func(key holdingKey) bool { return !touched(key) && !outdated[key] })
	if err != nil {
		return nil, err
	}
	list := mergePositions(p.withSecondCurrencies(untouched), newer)
	if len(outdated) > 0 {
		again, err := h.bookAgain(ctx, p, outdated)
		if err != nil {
			return nil, err
		}
		list = mergePositions(list, again)
	}
	if !isDue {
		return list, nil
	}
	return h.leave(ctx, p, list, edits)
}

// isDue reports whether a new head would save later queries enough time to be worth writing.
func (h *headRun) isDue(outdated map[holdingKey]bool) bool {
	newer := h.q.progress() - h.old.progress()
	isThorough := h.use.IsUpkeep || h.use.IsEager
	return len(outdated) > 0 || newer >= markedLeast || (newer > 0 && isThorough)
}

// bookNewer continues those positions of the head that have newer fills, for which touched holds. It adds the positions
// with a late fill to outdated, and leaves all of those out.
func (h *headRun) bookNewer(ctx context.Context, whole *positionRun, old headPositions,
	outdated map[holdingKey]bool) (touched func(holdingKey) bool, _ iter.Seq[Position], _ error) {
	p := whole.within(whole.q.budget)
	p.continuesHead, p.o.Order = true, whole.o.Order
	p.o.Opening = &Opening{Seqs: h.old.ends(), Latest: h.old.Latest}
	if err := p.all.goOn(p.o.Opening); err != nil {
		return nil, nil, err
	}
	keys := map[holdingKey]bool{}
	err := p.eachKey(ctx, p.all, func(_ recordPlace, _ int64, key holdingKey) error {
		if keys[key] {
			return nil
		}
		keys[key] = true
		return p.q.budget.Reserve(holdingKeyBytes)
	})
	if err != nil {
		return nil, nil, err
	}
	// An account that was only a maker has another number once it is a taker, and so another place in the list.
	touched = func(key holdingKey) bool { return keys[key] || p.empty.presentKey(key) != key }
	if p.o.Opening.more, err = old.list(true, touched); err != nil {
		return nil, nil, err
	}
	p.q.env.OnOutdated = func(late Outdated) { outdated[holdingKey{late.Account, late.Instrument}] = true }
	list, err := p.book(ctx)
	if err != nil {
		return nil, nil, err
	}
	return touched, onlyPositions(list, func(key holdingKey) bool { return !outdated[key] }), nil
}

const (
	// holdingKeyBytes is the memory of a key in a map.
	holdingKeyBytes = 48
	// outdatedMax is the most positions that are computed again by themselves.
	outdatedMax = 1 << 12
)

// bookAgain computes some positions from the run's own opening.
func (h *headRun) bookAgain(ctx context.Context, whole *positionRun,
	keys map[holdingKey]bool) (iter.Seq[Position], error) {
	if len(keys) > outdatedMax {
		return nil, errNoHead
	}
	p := whole.within(whole.q.budget)
	isWanted := func(key holdingKey) bool { return keys[p.empty.presentKey(key)] }
	if opening := p.o.Opening; opening != nil {
		p.o.Opening = keptAPI{}.OpeningOf(*opening, onlyPositions(opening.All, isWanted))
	}
	p.o.Accounts = nil // the condition is narrower
	p.all.Where(p.mayHaveKeys(keys))
	list, err := p.book(ctx)
	if err != nil {
		return nil, err
	}
	whole.o.Order.Reversed += p.o.Order.Reversed
	return onlyPositions(list, isWanted), nil
}

// leave saves all positions as the new head, and returns them in the form that the caller has asked for.
func (h *headRun) leave(ctx context.Context, p *positionRun, list iter.Seq[Position],
	edits []headEdit) (iter.Seq[Position], error) {
	head := h.now
	head.Latest, head.edits = p.o.Order.Latest, edits
	head.totals, head.lots = keptAPI{}.PackPositions(list)
	_, newest, err := h.timesOf(ctx, nil)
	if head.Newest = newest; err != nil {
		return nil, err
	}
	if p.o.Order.Reversed == 0 && !h.IsRefused() { // a later record may change the direction of the times
		if err := h.save(head); err != nil {
			return nil, err
		}
	}
	isAny := func(holdingKey) bool { return true }
	packed, err := head.open(p.q.budget, isAny)
	if err != nil {
		return nil, err
	}
	list, err = packed.list(h.o.Lots, isAny)
	return p.withSecondCurrencies(list), err
}

// timesOf returns the least and the greatest time of some records. Without a record, the first is the greater.
func (h *headRun) timesOf(ctx context.Context, records picks) (earliest, latest int64, _ error) {
	result, err := h.stored(records).Run(ctx, Min("ts"), Max("ts"))
	if err != nil || result.Len() == 0 || result.At(0, 0).IsNull() {
		return math.MaxInt64, math.MinInt64, err
	}
	earliest, _ = result.At(0, 0).Int64()
	latest, _ = result.At(0, 1).Int64()
	return earliest, latest, nil
}

// stored returns a query of some records as they are stored.
func (h *headRun) stored(records picks) *Query { return newLinkedStream(h.q).q.pick(records, 0) }

func onlyPositions(list iter.Seq[Position], isWanted func(holdingKey) bool) iter.Seq[Position] {
	return func(yield func(Position) bool) {
		for p := range list {
			if isWanted(p.key()) && !yield(p) {
				return
			}
		}
	}
}

func withoutLots(list iter.Seq[Position]) iter.Seq[Position] {
	return func(yield func(Position) bool) {
		for p := range list {
			if p.Lots = nil; p.Fees != nil {
				p.Fees.Lots = nil
			}
			if !yield(p) {
				return
			}
		}
	}
}

// mergePositions merges two sorted lists that have no key in common. The second should be the shorter.
func mergePositions(first, second iter.Seq[Position]) iter.Seq[Position] {
	return func(yield func(Position) bool) {
		next, stop := iter.Pull(second)
		defer stop()
		other, hasOther := next()
		for p := range first {
			for ; hasOther && precedes(&other, &p); other, hasOther = next() {
				if !yield(other) {
					return
				}
			}
			if !yield(p) {
				return
			}
		}
		for hasOther && yield(other) {
			other, hasOther = next()
		}
	}
}

func precedes(a, b *Position) bool {
	return a.Account < b.Account || (a.Account == b.Account && a.Instrument < b.Instrument)
}
