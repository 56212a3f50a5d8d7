package query

import (
	"context"
	"maps"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/stream"
)

// A checkpoint of reports or states saves more than the open orders. Whatever a later query sees of an order, it must
// see the whole order, or a repeat would count twice and a bust would lack its fill:
//
//	included records        other records      the included ones are
//	A new, A filled                            not saved
//	B new, B filled         B filled again     saved
//	C filled                C new              saved: old history was stored after newer
//	D new, D ends in 2062                      saved, because it is open for a query with Until
//	E new, E lacks a fill                      saved, so that every query finds the doubt as the whole journal does

// A partRanges has some records of each partition.
type partRanges []journal.Ranges

func (s partRanges) has(at orders.Origin) bool { return at.Stream < len(s) && s[at.Stream].Has(at.Seq) }

// hasHoles reports whether some record that the set lacks precedes one that it has.
func (s partRanges) hasHoles() bool {
	return slices.ContainsFunc(s, func(r journal.Ranges) bool { return len(r) > 0 && r[len(r)-1].From > 0 })
}

func includedBy(parts []savedPart) (included partRanges) {
	for i := range parts {
		included = append(included, parts[i].included())
	}
	return included
}

// others returns the records that the run may see, and that a set lacks.
func (r *orderRun) others(s partRanges) (others partRanges) {
	for i, v := range r.q.snapshots() {
		others = append(others, s[i].Gaps(0, uint64(r.endOf(v))))
	}
	return others
}

func (s partRanges) picks() picks {
	all := make(picks, len(s))
	for i, ranges := range s {
		for _, part := range ranges {
			all[i] = append(all[i], span{part.From, part.To - 1})
		}
	}
	return all
}

// laterIDs has the hashes of the OrderIDs that occur both in a set of records, and in a sure record outside it.
type laterIDs map[uint64]bool

// addContinued adds the included records of the orders that a checkpoint or its drop divides, of the doubted ones, and
// of those with stray times. It returns the IDs that continue after the checkpoint.
func (r *orderRun) addContinued(ctx context.Context, parts []savedPart, strays []orders.Origin,
	uses map[orders.Origin]recordUse) (later laterIDs, _ error) {
	q := *r.q
	q.pred, q.budget = Pred{}, r.q.budget.Step()
	defer q.budget.Reset()
	all := newOrderRun(&q, &OrderOptions{OrderDictionary: r.o.OrderDictionary, To: r.o.To,
		OnMissing: func(*stream.DroppedError) {}, Amendments: &AmendmentOptions{Mode: IgnoreAmendments}})
	all.KeepsRecords, all.opening, all.HasOpening, all.areGapsEarlier = true, r.opening, r.HasOpening, true
	if err := all.openSources(ctx, nil); err != nil {
		return nil, err
	}
	c := continuation{included: includedBy(parts), uses: uses, doubted: map[orders.Place]bool{}}
	c.sides = []partRanges{c.included}
	ids, err := all.idsAt(ctx, strays)
	if err != nil {
		return nil, err
	}
	c.strayIDs = slices.Clone(ids)
	if cut := r.o.Cut; cut != nil {
		if cut.leaving != nil && !slices.EqualFunc(cut.leaving, c.included, slices.Equal) {
			c.sides = append(c.sides, cut.leaving)
		}
		for _, d := range cut.doubted {
			c.doubted[d.first], ids = true, append(ids, d.id)
		}
	}
	for _, side := range c.sides {
		divided, ofSide, err := all.idsOnBothSides(ctx, side)
		if err != nil {
			return nil, err
		}
		ids = append(ids, divided...)
		if later == nil { // the first side is that of the checkpoint
			later = ofSide
		}
	}
	slices.Sort(ids)
	return later, all.examine(ctx, slices.Compact(ids), c.add)
}

// idsAt returns the sorted keys of the OrderIDs that some records share with others, and perhaps further ones.
func (r *orderRun) idsAt(ctx context.Context, records []orders.Origin) ([]string, error) {
	if records == nil {
		return nil, nil
	}
	side := make(partRanges, len(r.q.snapshots()))
	for _, at := range records {
		side[at.Stream] = side[at.Stream].Add(at.Seq, at.Seq+1)
	}
	ids, _, err := r.idsOnBothSides(ctx, side)
	slices.Sort(ids)
	return ids, err
}

// A continuation chooses among the orders of a replay.
type continuation struct {
	included partRanges
	sides    []partRanges          // an order is saved if one of these has some of its records, but not all
	doubted  map[orders.Place]bool // the first records of further orders to save
	uses     map[orders.Origin]recordUse

	// A record with a stray time may pass for another order with the same ID, so all orders with these IDs are saved.
	strayIDs []string // sorted
}

func (c *continuation) isSaved(places []orders.Origin) bool {
	divides := func(side partRanges) bool {
		isOutside := func(at orders.Origin) bool { return !side.has(at) }
		return slices.ContainsFunc(places, side.has) && slices.ContainsFunc(places, isOutside)
	}
	isDoubted := func(at orders.Origin) bool { return c.doubted[at.Place] }
	return slices.ContainsFunc(c.sides, divides) || slices.ContainsFunc(places, isDoubted)
}

// add notes the records to save for each order of a replay that the checkpoint must continue. It is an examiner.
func (c *continuation) add(f *orderRun, _ map[string]bool) error {
	for order := range f.table.AllRecords {
		hasStrayID := false
		if order.ID != 0 && c.strayIDs != nil {
			_, hasStrayID = slices.BinarySearch(c.strayIDs, f.names[orders.OrderIDs].KeyOf(order.ID))
		}
		isWanted := hasStrayID || c.isSaved(order.Places)
		if !isWanted || !slices.ContainsFunc(order.Places, c.included.has) {
			continue
		}
		use := ofContinued
		if order.HasGap {
			use = ofUnsure
		}
		for _, at := range order.Places {
			c.uses[at] = max(c.uses[at], use)
		}
		for _, witness := range f.witnesses[order.Source] {
			at := orders.Origin{Place: witness}
			c.uses[at] = max(c.uses[at], asContext)
		}
	}
	return nil
}

// soughtAtOnce limits the IDs of one search for the later records. The index rules out most segments for so many.
const soughtAtOnce = 1 << 17

// idsOnBothSides returns the keys of the OrderIDs that occur both inside and outside a set of records, and some others.
func (r *orderRun) idsOnBothSides(ctx context.Context, inside partRanges) (keys []string, _ laterIDs, _ error) {
	later, outside := laterIDs{}, r.others(inside).picks()
	if outside.isEmpty() {
		return nil, later, nil
	}
	isListed, id := map[uint64]bool{}, make([]uint64, r.names[orders.OrderIDs].Words)
	list := func(record *hashedRecord) error {
		if isListed[record.hash] {
			return nil
		}
		copy(id, record.words)
		keys, isListed[record.hash] = append(keys, orders.Key(id)), true
		return r.mem.Reserve(soughtBytes / 2)
	}
	sought := map[uint64][]uint64{}
	search := func() error {
		if len(sought) == 0 {
			return nil
		}
		defer clear(sought)
		named := r.orderIDField().hasOneOf(slices.Collect(maps.Values(sought)))
		return r.eachID(ctx, outside, named, func(record *hashedRecord) error {
			if !r.opening.isUnsure(record.Place) {
				later[record.hash] = true
			}
			return list(record)
		})
	}
	// A replacement may change the OrderID. Without holes, an order that continues so is open at the cut, and is saved.
	listsAll := inside.hasHoles() && r.q.hasRole(roles.Prior)
	most := int(max(1, min(r.mem.Limit()/4/soughtBytes, soughtAtOnce)))
	err := r.eachID(ctx, inside.picks(), Pred{}, func(record *hashedRecord) error {
		if sought[record.hash] == nil {
			sought[record.hash] = slices.Clone(record.words)
		}
		if listsAll {
			if err := list(record); err != nil {
				return err
			}
		}
		if len(sought) < most {
			return nil
		}
		return search()
	})
	if err == nil {
		err = search()
	}
	return keys, later, err
}
