package orders

import (
	"iter"
	"math"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/shapes"
)

// This file handles order state records that also hold the fill that caused them (LastPx and LastQty). Each fill raises
// the order's filled total, so two records with the same fill and the same total are duplicates, and count once. The
// file also matches busts to their fills. Orders and positions both use it.

const (
	// unindexedFillsMax is the number of fills up to which an order is searched without an index.
	unindexedFillsMax = 32
	// searchedFillsMax limits how many of an order's latest fills a bust can reduce if none has its price and quantity.
	searchedFillsMax = 4096
	indexedFillBytes = 96 // for each fill in a fillIndex
)

// A LastFill is the LastPx and LastQty of an order state record. Qty keeps its stored sign, and is 0 without a fill.
type LastFill struct{ Px, Qty int64 }

func (f LastFill) size() int64 { return max(f.Qty, -f.Qty) }

// A heldFill is a fill or bust that an order remembers, so that later duplicates and busts can be matched to it.
type heldFill struct {
	Place
	LastFill
	terms        orderTerms
	ts           int64
	account, sym int64
	total, base  int64 // the order's filled total and currentBase at this fill; inheritFills sets base to -1
	left         int64 // the part of the fill's quantity that has not been busted
	side         shapes.Side
	isVoid       bool // this entry is a bust, or a fill that a bust has reduced
}

// isOfSameBook reports whether e has the same account and symbol as the fill. These fields can differ within one order:
// if some records omit them, the replay groups records by their order ID alone.
func (f *heldFill) isOfSameBook(e *Event) bool { return f.account == e.Account && f.sym == e.Sym }

type heldFills struct {
	list            []heldFill
	index           *fillIndex // nil while the list is short
	isRegular       bool       // a screen has shown that the order has no repeat and no bust, so the list stays empty
	greatest        int64      // the greatest filled total in list
	bustedAt        int64      // the time at which the last bust took effect; valid if hasBust
	hasBust         bool
	hasStrayBust    bool // a bust matched no fill
	hasUnsureRepeat bool // a fill that was skipped as a duplicate may belong to another order with the same ID
	isSigned        bool // the order is a sale whose fills have negative quantities
}

// A fillIndex has the places in heldFills.list, in ascending order.
type fillIndex struct {
	byTotal map[int64][]int32
	live    map[LastFill][]int32 // by the price and the quantity that is left; it may have places that no longer fit
}

func (x *fillIndex) add(held *heldFill, place int) {
	x.byTotal[held.total] = append(x.byTotal[held.total], int32(place))
	x.addLive(held, place)
}

func (x *fillIndex) addLive(held *heldFill, place int) {
	if x == nil || held.left == 0 {
		return
	}
	key := LastFill{held.Px, held.left}
	at, _ := slices.BinarySearch(x.live[key], int32(place))
	x.live[key] = slices.Insert(x.live[key], at, int32(place))
}

// withTotal yields the entries that have a filled total, newest first.
func (h *heldFills) withTotal(total int64) iter.Seq[*heldFill] {
	return func(yield func(*heldFill) bool) {
		if h.index != nil {
			for _, place := range slices.Backward(h.index.byTotal[total]) {
				if !yield(&h.list[place]) {
					return
				}
			}
			return
		}
		for place := len(h.list) - 1; place >= 0; place-- {
			if h.list[place].total == total && !yield(&h.list[place]) {
				return
			}
		}
	}
}

// lastLive returns the place of the latest unbusted fill with the price and the size of e's fill, or -1.
func (h *heldFills) lastLive(e *Event) int {
	key := LastFill{e.Report.LastFill.Px, e.Report.LastFill.size()}
	isLive := func(place int) bool { return h.list[place].Px == key.Px && h.list[place].left == key.Qty }
	if h.index == nil {
		for place := len(h.list) - 1; place >= 0; place-- {
			if isLive(place) && h.list[place].mayBeBustedBy(e) {
				return place
			}
		}
		return -1
	}
	places := h.index.live[key]
	for len(places) > 0 && !isLive(int(places[len(places)-1])) {
		places = places[:len(places)-1]
		h.index.live[key] = places
	}
	for _, place := range slices.Backward(places) {
		if isLive(int(place)) && h.list[place].mayBeBustedBy(e) {
			return int(place)
		}
	}
	return -1
}

func (f *heldFill) mayBeBustedBy(e *Event) bool {
	return !differ(f.account, e.Account) && !differ(f.sym, e.Sym)
}

// A fillMeaning classifies the last fill of a report: no fill, a new fill, a repeat or a bust.
type fillMeaning uint8

const (
	meansNothing fillMeaning = iota
	meansFill
	meansRepeat
	meansBust
)

// meaningOf decides whether the LastQty of a report is a new fill, a duplicate, a bust, or absent.
func (t *Table) meaningOf(s *orderState, e *Event) fillMeaning {
	fill, fills := e.Report.LastFill, &s.more.fills
	isLower := e.Report.Filled < s.more.report.Filled
	switch {
	case fill.Qty == 0:
		return meansNothing
	case s.repeatsFill(e):
		return meansRepeat
	case e.isOppositeTo(s): // some programs record a bust as a trade on the other side
		if isLower && !e.terms().differFrom(s.terms()) && fills.lastLive(e) >= 0 {
			return meansBust
		}
	case fills.isSigned:
		if fill.Qty > 0 && isLower {
			return meansBust
		}
	case fill.Qty < 0:
		maySell := e.Side == shapes.Sell || !t.HasSides
		if isLower || !maySell || s.more.captured.filled > 0 {
			return meansBust
		}
	}
	return meansFill
}

func (e *Event) isOppositeTo(s *orderState) bool {
	return e.Side <= shapes.Sell && e.Side == s.side.Opposite()
}

// currentBase returns the quantity that was filled before a replacement restarted the order's filled total at 0. It
// includes restarts that are only suspected.
func (more *rareOrderState) currentBase() int64 {
	if more.fall != nil {
		return more.fall.base
	}
	return more.base
}

// repeatsFill reports whether an order already has the fill or the bust of a report.
func (s *orderState) repeatsFill(e *Event) bool {
	more, r := s.more, e.Report
	if r.Filled > more.fills.greatest {
		return false
	}
	omitsTotal := r.hasEnded() && r.Filled == 0 // a final report with total 0 may repeat the previous report's fill
	return s.repeatsFillAt(e, r.Filled) || (omitsTotal && s.repeatsFillAt(e, more.report.Filled))
}

// repeatsFillAt is repeatsFill for the fills and busts that had one filled total.
func (s *orderState) repeatsFillAt(e *Event, at int64) bool {
	more, r := s.more, e.Report
	total, size := more.report.Filled, r.LastFill.size()
	for held := range more.fills.withTotal(at) {
		if held.LastFill != r.LastFill || held.side != e.Side || !held.isOfSameBook(e) {
			continue
		}
		// After a bust, the same fill can happen again. An identical record then counts as new if it has a later
		// timestamp and changes the filled total by its own quantity.
		isNextFill := total+size == r.Filled
		if held.isVoid || (more.fills.hasBust && isNextFill) {
			isNextBust := total-size == r.Filled && more.fills.lastLive(e) >= 0
			return e.TS <= held.ts || (!isNextFill && !isNextBust)
		}
		isCounted := held.total >= size // false if the source does not maintain a running filled total
		if isCounted && (held.base == more.currentBase() || held.terms == e.terms()) {
			return true
		}
	}
	return false
}

// takeLastFill adds the fill of a report to its order, or applies its bust.
func (t *Table) takeLastFill(s *orderState, e *Event) fillMeaning {
	meaning, more, fill := t.meaningOf(s, e), s.more, e.Report.LastFill
	held := heldFill{Place: e.Place, LastFill: fill, terms: e.terms(), ts: e.TS, total: e.Report.Filled,
		base: more.currentBase(), side: e.Side, account: e.Account, sym: e.Sym}
	switch meaning {
	case meansNothing:
		return meaning
	case meansRepeat:
		t.omit(e)
		more.fills.hasUnsureRepeat = more.fills.hasUnsureRepeat || t.mayBeOtherOrder(s, e)
		return meaning
	case meansBust:
		held.isVoid = true
		t.voidFills(s, e)
	case meansFill:
		held.left = fill.size()
		more.fills.isSigned = more.fills.isSigned || (fill.Qty < 0 && more.captured.filled == 0)
		s.fill(&more.captured, &Event{TS: e.TS, Px: fill.Px, Qty: held.left})
		if fill.Px == 0 {
			s.notes |= flagAmended // here the flag means that a fill has no price: see hasAllLastFills
		}
	}
	t.hold(s, held)
	return meaning
}

// mayBeOtherOrder reports whether e, which looks like a duplicate of an ended order's first fill, may instead start a
// new order with the same ID. That is plausible on a later day, or if the ID is 0, which often means no ID.
func (t *Table) mayBeOtherOrder(s *orderState, e *Event) bool {
	if e.Report.Filled != e.Report.LastFill.size() || !s.more.report.hasEnded() {
		return false
	}
	isZeroID := !t.ids.Field.Kind.IsID() && t.ids.WordsOf(e.Order)[0] == 0
	return isZeroID || t.isOnLaterDay(s, e)
}

func (t *Table) hold(s *orderState, held heldFill) {
	fills := &s.more.fills
	if fills.isRegular {
		return
	}
	before := cap(fills.list)
	fills.list, fills.greatest = append(fills.list, held), max(fills.greatest, held.total)
	t.charge(s, int64(cap(fills.list)-before)*budget.Footprint[heldFill]())
	unindexed := len(fills.list) - 1
	if fills.index == nil && len(fills.list) > unindexedFillsMax {
		fills.index, unindexed = &fillIndex{byTotal: map[int64][]int32{}, live: map[LastFill][]int32{}}, 0
	}
	for place := unindexed; fills.index != nil && place < len(fills.list); place++ {
		fills.index.add(&fills.list[place], place)
		t.charge(s, indexedFillBytes)
	}
}

// inheritFills copies the fills of an earlier order with the same ID to the new order s. If the two are really one
// order, s can then recognize duplicates of those fills. The copies do not count towards the quantity of s.
func (t *Table) inheritFills(s, earlier *orderState) {
	for _, held := range earlier.more.fills.list {
		if held.left > 0 {
			held.base, held.left = -1, 0
			t.hold(s, held)
		}
	}
}

// omit adds e to the records that queries must not count as trades. It does nothing outside a check.
func (t *Table) omit(e *Event) {
	if t.Edits != nil {
		t.Edits.Omitted = append(t.Edits.Omitted, e.Place)
		t.uncharged += 2 * budget.Footprint[Place]()
	}
}

// voidFills subtracts the quantity of a bust from the order's fills, newest first. It prefers fills with the bust's
// price and quantity, then fills with its price, then fills with its quantity, and then any fill.
func (t *Table) voidFills(s *orderState, e *Event) {
	more, bust := s.more, e.Report.LastFill
	isBookedBack := e.isOppositeTo(s) // a bust stored as an opposite trade offsets its fill, so positions count both
	if !isBookedBack {
		t.omit(e)
	}
	rest, fills := bust.size(), &more.fills
	reduce := func(place int) {
		held := &fills.list[place]
		taken := min(rest, held.left)
		rest, held.left, held.isVoid = rest-taken, held.left-taken, true
		fills.index.addLive(held, place)
		more.captured.filled -= taken
		more.captured.value.AddMul(uint64(held.Px), uint64(-taken), true, true)
		if t.Edits != nil && !isBookedBack {
			t.Edits.Busts = append(t.Edits.Busts, Bust{At: e.Place, Fill: held.Place,
				Left: held.left * (held.Qty / held.size())})
		}
	}
	lacksFills := more.captured.filled < more.base+e.Report.Filled+rest
	if place := fills.lastLive(e); place >= 0 {
		reduce(place)
	}
	for _, needs := range [...]struct{ px, qty bool }{{true, false}, {false, true}, {false, false}} {
		if lacksFills && !needs.px { // the bust could be for a fill that is not stored, so require an equal price
			break
		}
		for i := len(fills.list) - 1; i >= max(0, len(fills.list)-searchedFillsMax) && rest > 0; i-- {
			held := &fills.list[i]
			isUnlike := (needs.px && held.Px != bust.Px) || (needs.qty && held.left != rest)
			if held.left > 0 && held.mayBeBustedBy(e) && !isUnlike {
				reduce(i)
			}
		}
	}
	fills.hasStrayBust = fills.hasStrayBust || rest > 0
}

// findFirstFill corrects the time of the order's first fill, which a bust may have voided.
func (s *orderState) findFirstFill() {
	if !slices.ContainsFunc(s.more.fills.list, func(held heldFill) bool { return held.isVoid }) {
		return
	}
	s.firstFill = math.MaxInt64
	for _, held := range s.more.fills.list {
		if held.left > 0 {
			s.firstFill = min(s.firstFill, held.ts)
		}
	}
}

// applyBust sets the order's state to the state in a bust report. The bust overrides all reports stored before it,
// whatever its timestamp, unless a report with a later timestamp already reflects the bust.
func (s *orderState) applyBust(e *Event) {
	more := s.more
	at := max(e.TS, more.report.TS)
	isShown := e.TS < at && more.base+more.report.Filled == more.captured.filled
	more.fills.hasBust, more.fills.bustedAt, more.fall = true, at, nil
	if !isShown {
		more.report = *e.Report
		more.report.TS = at
		s.notes &^= noteOverruled | noteRenewed
	}
}

// compareLastFills adds a note to the order if its stored fills do not add up to its final filled quantity.
func (s *orderState) compareLastFills() {
	switch stored := s.more.captured.filled; {
	case s.filled == Unreported:
	case stored < s.filled:
		s.notes |= noteUnstored
	case stored > s.filled:
		s.notes |= noteSurplus
	}
}

// hasAllLastFills reports whether the stored fills add up to the order's final filled quantity, and all have prices.
func (s *orderState) hasAllLastFills() bool {
	return s.filled > 0 && s.filled == s.more.captured.filled && s.notes&flagAmended == 0
}

// Edits are the records of a stream of states that do not count as fills as they are stored.
type Edits struct {
	Omitted []Place // repeated reports, and busts
	Busts   []Bust
}

// A Bust is what a bust has done to one fill.
type Bust struct {
	At, Fill Place
	Left     int64 // the fill's quantity afterwards, with its stored sign
}
