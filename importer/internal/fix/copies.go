package fix

import (
	"bytes"
	"errors"
	"hash/maphash"
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// One fill may come under two identities. The first counts. The second is stored as a memo that names the first, rather
// than left out: a later import must know that the fill has had its copy, and a bust may refer to the copy.
//
// Equal values prove nothing, because a desk buys 100 at 10 many times a day. All these reports have those values:
//
//	   session      type  ExecID  OrderID  ClOrdID  time      result
//	1  VENUE>DESK   8     E1      O1       C1       14:30:00  a fill
//	2  BACKUP>DESK  8     E1      O1       C1       14:30:00  a copy of 1, by isSameReport
//	3  OTHER>DESK   8     E1      O1       C2       14:30:00  a fill: another broker has the same counters
//	4  VENUE>DESK   AE    E1                        14:30:00  a copy of 1, by isSameTrade
//	5  VENUE>DESK   AE            O1                14:30:02  a copy of 1, by isCapturedAgain
//	6  DESK>CLIENT  8     X7      P1       C1       14:30:01  a copy of 1, by isPassedOn
//	7  DESK>CLIENT  8     X8      P2       K9       20:30:00  a fill: the desk sells from its inventory
//	8  VENUE>DESK   8     E2      O1       C1       14:30:05  a copy of 1 if one is stopped, by isConfirmation
//
// Fills are paired one to one: a second report like 6 needs a second one like 1. Each copy gets a note with the rule
// that makes it a fill, and fills such as 3 and 7 are stored with a doubt: see resemblances.go.

// idOf returns the text of an ID field.
func idOf(f *schema.Member, rec []byte) []byte {
	id := f.Bytes(rec)
	if f.Kind == schema.UUID {
		return f.AppendID(nil, id)
	}
	if before, _, ok := bytes.Cut(id, []byte{0}); ok {
		return before
	}
	return id
}

func (h *History) tradeOf(rec []byte, hashed *hashes, e *execution) trade {
	t := trade{lot: hashed.lot, exec: hashed.exec, order: hashed.orderID, ts: e.ts, account: e.account,
		client: e.client, session: uint32(h.get(rec, &h.session)), form: formOf(uint64(h.get(rec, &h.flags))),
		symbol: uint32(h.get(rec, &h.sym))}
	for _, f := range [...]*schema.Member{&h.px, &h.qty, &h.side} {
		t.amounts = (t.amounts ^ t.amounts>>29 ^ uint64(h.get(rec, f))) * spread
	}
	if !e.rebuilt || t.form == stoppedForm { // others may have the CumQty of a later fill
		t.cumQty = e.cumQty
	}
	return t
}

// addFill adds a fill that repeats none, and makes it a memo if it is a copy.
func (h *History) addFill(d *tradingDay, rec []byte, r *Report, hashed *hashes, e *execution) {
	t := h.tradeOf(rec, hashed, e)
	var original *trade
	if !d.trades.uniform(&t) || r.habits.confirms || len(h.pairings) > 0 {
		s := copySearch{History: h, day: d, fill: t, report: r, hasRoom: h.hasRoom(d, rec, r, hashed.order)}
		if h.holdsCopies() {
			original = s.original()
		}
		if original == nil {
			s.noteResemblances()
		}
	}
	if original == nil {
		h.sample(d, &t, r)
		d.trades.add(t, idOf(&h.exec, rec))
		return
	}
	memo := Change{isCopy: true, original: string(d.trades.id(original)), set: shapes.FlagReplay}
	if original.session == t.session && !original.form.isCapture() && !t.form.isCapture() {
		memo.set |= fixrecord.Confirms
	}
	h.change(rec, r, memo)
	if original.symbol != t.symbol { // if fills count under both names, they split a position
		name, counted := h.stream.Symbol(t.symbol), h.stream.Symbol(original.symbol)
		h.notes.add("copies that name their instrument otherwise", "each counts under the name of its first report; "+
			`a rule such as "map sym=48" gives a new stream one name`)
		h.failure = errors.Join(h.failure, r.memory.doubtInstrument(name, []string{counted}))
	}
	h.noteCopy(original, &t)
	h.pair(original, &t)
	d.trades.addWithID(&t)
}

// copyBit returns the bit of trade.copies that a copy uses up, or 0 if a fill can have any number of such copies.
func (h *History) copyBit(original, duplicate *trade) uint8 {
	switch {
	case original.form != duplicate.form:
		return 1 << duplicate.form
	case h.link(original.session, duplicate.session).pairsFills():
		return 1 << routedForm
	}
	return 0
}

func (h *History) pair(original, duplicate *trade) {
	original.copies |= h.copyBit(original, duplicate)
	duplicate.isCopy = true
	duplicate.idStart, duplicate.idSize = original.idStart, original.idSize
}

// pairStored marks the originals of the stored copies from a number on. A copy has only the ExecID of its original,
// which several fills may share, so the other signs choose among those.
func (h *History) pairStored(d *tradingDay, from int32) {
	for i := from; i < d.trades.count; i++ {
		t := d.trades.at(i)
		if !t.isCopy {
			continue
		}
		like := trade{lot: t.lot, exec: maphash.Bytes(h.seed, d.trades.id(t))}
		isFree := func(o *trade) bool { return !o.isCopy && o.copies&h.copyBit(o, t) == 0 }
		isClose := func(o *trade) bool { return same(o.order, t.order) || h.isNear(o, t) }
		original := h.find(d, byExec, like, 0, func(o *trade) bool { return isFree(o) && isClose(o) })
		if original == nil {
			original = h.find(d, byExec, like, 0, isFree)
		}
		if original == nil {
			original = h.find(d, byExec, like, 0, func(o *trade) bool { return !o.isCopy })
		}
		if original == nil {
			continue
		}
		h.pair(original, t)
		if h.lacksProof(original, t) {
			d.unproven.Put(t.lot ^ t.exec)
		}
	}
}

func (h *History) find(d *tradingDay, s search, like trade, as form, accept func(*trade) bool) *trade {
	return d.trades.find(s, like, as, h.schema.Unit().PerSecond(), accept)
}

// isNear reports whether two reports are at most a minute apart.
func (h *History) isNear(a, b *trade) bool {
	return max(a.ts-b.ts, b.ts-a.ts) <= 60*h.schema.Unit().PerSecond()
}

// A copySearch looks among the trades of a day for the one of which a fill is a copy. Its predicates are given only
// trades with the fill's symbol, side, price and quantity.
type copySearch struct {
	*History
	day     *tradingDay
	fill    trade
	report  *Report
	hasRoom bool // its CumQty proves a further fill of its order
	gaveUp  bool // findUnpaired has left candidates unexamined
}

// original returns the trade of which the fill is a copy, or nil. The strongest proof is tried first.
func (s *copySearch) original() *trade {
	if found := s.withSameExecID(); found != nil {
		return found
	}
	for other := range routedForm {
		if found := s.inForm(other); found != nil {
			return found
		}
	}
	for _, session := range s.linked(s.day, s.fill.session) {
		if found := s.inSession(session); found != nil {
			return found
		}
	}
	return s.underOtherName()
}

// underOtherName searches the fills of other symbols, because two reports may describe one instrument with different
// tags. Without a rule, the time must be a part of the proof. The legs of a spread may share all of that.
func (s *copySearch) underOtherName() *trade {
	t := s.fill
	var twin *trade
	found := s.find(s.day, byExecInAnySymbol, t, 0, func(o *trade) bool {
		otherWay := o.session != t.session || o.form.isCapture() != t.form.isCapture()
		if o.lot == t.lot || !otherWay || !agree(o.order, t.order) {
			return false
		}
		hasRule := s.linkTo(o).sign != ""
		if !hasRule && agree(o.client, t.client) {
			twin = o
		}
		isSure := o.ts == t.ts && s.report.Timed && !s.report.Multileg
		return (hasRule || isSure) && s.provesByExecID(o)
	})
	hasOwnIDs := t.form == ownIDForm || s.day.trades.has(ownIDForm)
	if found == nil && hasOwnIDs && s.report.Timed && !s.report.Multileg {
		found = s.find(s.day, byTimeInAnySymbol, t, t.form, func(o *trade) bool {
			otherType := o.form.isCapture() != t.form.isCapture() && (o.form == ownIDForm || t.form == ownIDForm)
			return o.lot != t.lot && otherType && s.isOfSameOrder(o) && s.linkTo(o).sign != separateSign
		})
	}
	if found == nil && twin != nil {
		s.offerPairing("fills with the IDs, price and quantity of one in another symbol", s.linkTo(twin), execSign)
	}
	return found
}

func (s *copySearch) linkTo(o *trade) *link { return s.link(o.session, s.fill.session) }

// isSameReport holds for a report with the fill's ExecID that another gateway has sent. Two brokers may use the same
// small IDs, but not at the same time and for the same ClOrdID too.
func (s *copySearch) isSameReport(o *trade) bool {
	t := &s.fill
	sameTime := o.ts == t.ts
	if !s.report.Timed {
		sameTime = s.report.Resent // it has no time to compare, and says itself that it was sent before
	}
	unopposed := agree(o.client, t.client) && agree(o.account, t.account) && agree(o.cumQty, t.cumQty)
	return o.session != t.session && o.order == t.order && sameTime && unopposed
}

// isSameTrade holds for a report with the fill's ExecID in the other message type.
func (s *copySearch) isSameTrade(o *trade) bool {
	t := &s.fill
	sameOrigin := s.linkTo(o).sameSender || o.ts == t.ts
	return s.isOfSameOrder(o) || sameOrigin && s.mayBeOfSameOrder(o)
}

// isCapturedAgain holds for a report in the other message type if the trade capture report has no ExecID.
func (s *copySearch) isCapturedAgain(o *trade) bool {
	sameTime := o.ts == s.fill.ts
	sameOrigin := s.linkTo(o).sameSender || same(o.client, s.fill.client)
	return s.isOfSameOrder(o) || sameTime && sameOrigin && s.mayBeOfSameOrder(o)
}

// isOfSameOrder reports whether the OrderID is the same, and is more than the counter of another sender. Within one
// sender the ClOrdID may be that of a replacement.
func (s *copySearch) isOfSameOrder(o *trade) bool {
	t := &s.fill
	if !same(o.order, t.order) {
		return false
	}
	return s.linkTo(o).sameSender || same(o.client, t.client) || o.ts == t.ts && s.mayBeOfSameOrder(o)
}

func (s *copySearch) mayBeOfSameOrder(o *trade) bool {
	return agree(o.order, s.fill.order) && agree(o.client, s.fill.client) && agree(o.account, s.fill.account)
}

// isConfirmation holds for a report of the fill's order whose CumQty the fill does not raise.
func (s *copySearch) isConfirmation(o *trade) bool {
	return o.session == s.fill.session && !s.hasRoom && agree(o.cumQty, s.fill.cumQty)
}

// isPassedOn holds for a report within a minute on the other side of a router. A router gives an order new IDs, so one
// that it has kept is proof, and so is the venue's time.
func (s *copySearch) isPassedOn(o *trade) bool {
	t := &s.fill
	keptTag := o.exec == t.exec || same(o.order, t.order) || s.report.Timed && o.ts == t.ts
	return same(o.client, t.client) || keptTag && agree(o.account, t.account)
}

// mayShareExecID reports whether a common ExecID can be more than chance, as it is where each order counts from 1.
func (s *copySearch) mayShareExecID(o *trade) bool {
	if o.session == s.fill.session && o.form.isCapture() == s.fill.form.isCapture() {
		return agree(o.client, s.fill.client)
	}
	return agree(o.order, s.fill.order) || agree(o.client, s.fill.client) || s.isNear(o, &s.fill)
}

// provesByExecID decides about a trade with the fill's ExecID.
func (s *copySearch) provesByExecID(o *trade) bool {
	if o.sharesChannel(&s.fill) {
		return false
	}
	switch link := s.linkTo(o); {
	case link.sign == separateSign:
		return false
	case link.sign == idsSign && o.order == s.fill.order, link.sign == execSign && s.mayShareExecID(o):
		return true
	case o.form.isCapture() != s.fill.form.isCapture():
		return s.isSameTrade(o)
	}
	return s.isSameReport(o)
}

// withSameExecID searches the trades with the fill's ExecID. If there are too many, it searches those of its time.
func (s *copySearch) withSameExecID() *trade {
	for _, by := range []search{byExec, byExecAndTime} {
		// If the fill's own session has had this ExecID, each of those reports has used up one fill.
		var used []uint32
		if s.report.sharesID {
			s.find(s.day, by, s.fill, 0, func(o *trade) bool {
				if o.sharesChannel(&s.fill) {
					used = append(used, o.idStart)
				}
				return false
			})
			if s.day.trades.gaveUp && by == byExec {
				continue
			}
		}
		found := s.find(s.day, by, s.fill, 0, func(o *trade) bool {
			return !slices.Contains(used, o.idStart) && s.provesByExecID(o)
		})
		if found != nil || !s.day.trades.gaveUp {
			return found
		}
	}
	return nil
}

// inForm searches the trades of one form that need not have the fill's ExecID.
func (s *copySearch) inForm(other form) *trade {
	t := s.fill
	if !s.day.trades.has(other) || other == captureForm || t.form == captureForm {
		return nil // a trade capture report with an ExecID is paired by that
	}
	like := t
	like.form = other
	find := func(by search, proves func(*trade) bool) *trade {
		return s.find(s.day, by, like, t.form, func(o *trade) bool { return proves(o) && s.linkTo(o).sign != separateSign })
	}
	if other.isCapture() != t.form.isCapture() {
		found := find(byTime, s.isCapturedAgain)
		if found == nil && t.order != 0 {
			found = find(byOrder, s.isCapturedAgain)
		}
		if found == nil && t.order != 0 {
			// An equal fill of the order may have taken the fill's twin, and left its own counterpart unpaired.
			if spare := find(byOrder, s.mayBeOfSameOrder); spare != nil && s.hasTwin(like) {
				found = spare
			}
		}
		return found
	}
	mayConfirm := other != t.form || s.report.habits.confirms && s.report.HasCumQty
	if t.order == 0 || !mayConfirm {
		return nil
	}
	return find(byOrder, s.isConfirmation)
}

// hasTwin reports whether a report in another form has the fill's time and OrderID, even if that report is paired.
func (s *copySearch) hasTwin(like trade) bool {
	isTwin := func(o *trade) bool { return s.isOfSameOrder(o) && s.linkTo(o).sign != separateSign }
	return s.find(s.day, byTimeWithPaired, like, 0, isTwin) != nil
}

// inSession searches a session that a router or a rule links with the fill's.
func (s *copySearch) inSession(session uint32) *trade {
	switch link := s.link(session, s.fill.session); link.sign {
	case timeSign:
		if found := s.findUnpaired(session, byMinute, s.mayPair); found != nil {
			return found
		}
		return s.findUnpaired(session, byMoment, s.mayPair)
	case valuesSign:
		if found := s.findUnpaired(session, byMinute, s.mayPair); found != nil {
			return found
		}
		return s.findUnpaired(session, bySession, s.mayPair)
	}
	return s.passedOnFrom(session)
}

// passedOnFrom searches the other side of a router. In a burst, a minute has more equal fills than a search examines,
// so it then searches by each tag that a router may have kept.
func (s *copySearch) passedOnFrom(session uint32) *trade {
	s.gaveUp = false
	if found := s.findUnpaired(session, byMinute, s.isPassedOn); found != nil || !s.gaveUp {
		return found
	}
	proves := func(o *trade) bool {
		isFree := !o.isCopy && o.copies&s.copyBit(o, &s.fill) == 0
		return isFree && s.isNear(o, &s.fill) && s.isPassedOn(o)
	}
	for _, by := range []search{byClient, byOrder, byExec, byTime} {
		if found := s.findUnpaired(session, by, proves); found != nil {
			return found
		}
	}
	return nil
}

// mayPair holds for the trades that a rule can pair with the fill.
func (s *copySearch) mayPair(o *trade) bool {
	if o.session != s.fill.session {
		return true
	}
	return o.form.isCapture() != s.fill.form.isCapture() && agree(o.order, s.fill.order)
}

// findUnpaired returns a fill of a session, in any form, that has no copy like the fill yet and that accept takes.
func (s *copySearch) findUnpaired(session uint32, by search, accept func(*trade) bool) *trade {
	minutes := []int64{0}
	if by == byMinute {
		minutes = []int64{-1, 0, 1}
	}
	fits := func(o *trade) bool {
		return o.session == session && (by != byMinute || s.isNear(o, &s.fill)) && accept(o)
	}
	for other := range routedForm {
		if !s.day.trades.has(other) {
			continue
		}
		like, as := s.fill, s.fill.form
		like.session, like.form = session, other
		if other == as {
			as = routedForm
		}
		for _, minute := range minutes {
			like.ts = s.fill.ts + minute*60*s.schema.Unit().PerSecond()
			if found := s.find(s.day, by, like, as, fits); found != nil {
				return found
			}
			s.gaveUp = s.gaveUp || s.day.trades.gaveUp
		}
	}
	return nil
}
