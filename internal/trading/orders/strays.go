package orders

import (
	"slices"

	"example.com/ledger/shapes"
)

// This file handles the records of the stream of fills that do not fit their order, or that have found none.

// compareFill leaves an order undecided if a fill that names it has another symbol or side.
func (t *Table) compareFill(s *orderState, e *Event) {
	if !s.hasStart || e.Flags&shapes.FlagHidden != 0 {
		return
	}
	hasOtherSymbol := differ(e.Sym, s.sym)
	if t.BySeq && e.IsTrade() { // 0 is a symbol too
		hasOtherSymbol = e.Sym != s.sym
	}
	hasOtherSide := t.SidesAgree && t.HasSides && e.IsTrade() && e.isOppositeTo(s)
	if hasOtherSide || (t.FillsHaveSymbols && hasOtherSymbol) {
		s.contradict()
	}
}

func (s *orderState) contradict() { s.unsure |= unsureStatus | unsureFilled | unsureByFill }

// retryStrays retries the fills that matched no order. A fill can precede its order if the fills' clock runs behind.
func (t *Table) retryStrays() error {
	early := t.strays
	t.strays = t.strays[:0] // filter in place: Apply adds each fill again that still has no order
	for _, e := range early {
		if err := t.Apply(&e); err != nil {
			return err
		}
	}
	return nil
}

// EndFills must follow the last event of a replay with a stream of fills.
func (t *Table) EndFills() error {
	if err := t.retryStrays(); err != nil {
		return err
	}
	t.contradictNamesakes()
	return nil
}

// contradictNamesakes leaves an order undecided if it was working when a stray named its ID. An ID is sought within its
// symbol and venue, because some venues number the orders of each book. So such a stray has another symbol or venue.
func (t *Table) contradictNamesakes() {
	if len(t.strays) == 0 || len(t.ids.Scope) == 0 || t.BySeq {
		return
	}
	byFirstWord := map[uint64][]*Event{}
	for i := range t.strays {
		e := &t.strays[i]
		// An opening lacks the closed orders of its fills.
		isSaved := t.HasOpening && t.Annotate(e).Opening != AfterOpening
		if !isSaved && e.Flags&shapes.FlagHidden == 0 {
			first := t.ids.WordsOf(e.Order)[0]
			byFirstWord[first] = append(byFirstWord[first], e)
		}
	}
	for s := range t.all {
		if s.order == 0 {
			continue
		}
		id := t.ids.WordsOf(s.order)
		for _, e := range byFirstWord[id[0]] {
			wasWorking := s.entry <= e.TS && (e.TS <= s.last || !t.hasClosed(s))
			if wasWorking && slices.Equal(id, t.ids.WordsOf(e.Order)) {
				s.contradict()
			}
		}
	}
}

// doubtSymbolless leaves an open order undecided if a request has named its ID with the symbol 0, and has found no
// order there. If symbols are numbers, 0 may be a symbol like any other, or mean that the request names only its order.
func (t *Table) doubtSymbolless() {
	if len(t.ids.Scope) == 0 || t.HoldsStates {
		return
	}
	byFirstWord := map[uint64][]*orderState{}
	for s := range t.all {
		if s.sym == 0 && !s.hasStart && s.order != 0 && s.ending != shapes.Reject {
			first := t.ids.WordsOf(s.order)[0]
			byFirstWord[first] = append(byFirstWord[first], s)
		}
	}
	if len(byFirstWord) == 0 {
		return
	}
	for s := range t.all {
		if s.sym == 0 || s.order == 0 || s.hasEnded() {
			continue
		}
		id := t.ids.WordsOf(s.order)
		for _, request := range byFirstWord[id[0]] {
			isOfOther := differ(request.account, s.account) || differ(request.source, s.source)
			if isOfOther || request.last < s.entry || !slices.Equal(id, t.ids.WordsOf(request.order)) {
				continue
			}
			s.notes |= noteUnclear
			if t.KeepsRecords { // the doubt must outlive an opening
				s.more.records = append(s.more.records, request.more.records...)
			}
		}
	}
}

// hasClosed reports whether an order's events so far leave nothing of it.
func (t *Table) hasClosed(s *orderState) bool {
	if t.HoldsStates {
		return s.more.report.hasEnded()
	}
	return s.hasEnded()
}

// strayFills returns the number of the strays that are fills. A rejection may well name an order that never was.
func (t *Table) strayFills() (n int) {
	for i := range t.strays {
		if t.strays[i].IsTrade() {
			n++
		}
	}
	return n
}
