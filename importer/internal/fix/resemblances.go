package fix

import (
	"slices"

	"example.com/ledger/internal/format/fixrecord"
)

// Only the user can tell whether two fills that resemble each other are one. So both count, the later one is marked,
// and a note prints the rule that pairs them. That rule has the sign which was seen, and leaves the other fills of both
// sessions alone.

// The subjects of doubts about fills that may be copies.
const (
	sameIDs      = "fills with the ExecID and values of one in another session or order"
	sameMoment   = "fills with the time and values of one in another session"
	sameRouted   = "fills with the values of one on the other side of a router"
	sameCapture  = "fills with the values of one in another message type"
	copiedFills  = "fills that repeat one of another session, message type or ExecID"
	storedCopies = "stored copies that may be trades of their own"
)

// noteResemblances takes note of a fill that counts although it resembles another.
func (s *copySearch) noteResemblances() {
	d, t := s.day, s.fill
	isOpen := func(o *trade) bool { return s.linkTo(o).sign == "" }
	var twin *trade
	isTwin := func(o *trade) bool {
		otherWay := o.session != t.session || o.form.isCapture() != t.form.isCapture()
		if otherWay && isOpen(o) && s.mayShareExecID(o) {
			twin = o
		}
		return twin == o && o.order == t.order // otherwise there may be a better one
	}
	if s.find(d, byExec, t, 0, isTwin) != nil {
		s.offerPairing(sameIDs, s.linkTo(twin), idsSign)
	} else if twin != nil {
		s.offerPairing(sameIDs, s.linkTo(twin), execSign)
	}
	for _, session := range s.linked(d, t.session) {
		if twin := s.findUnpaired(session, byMinute, isOpen); twin != nil {
			s.offerPairing(sameMoment, s.linkTo(twin), timeSign)
		} else if twin := s.findUnpaired(session, bySession, isOpen); twin != nil {
			s.offerPairing(sameRouted, s.linkTo(twin), valuesSign)
		} else {
			s.doubtRouted(session)
		}
	}
	if known := d.routesOf(t.session); known.sampled < samplesMax {
		known.sampled++
		unlinked := func(o *trade) bool {
			return o.session != t.session && o.exec != t.exec && isOpen(o) && s.linkTo(o).router == "" && s.mayBeRenamed(o)
		}
		if twin := s.find(d, byMoment, t, 0, unlinked); twin != nil {
			known.sampled = 0 // such a session is examined for as long as it has twins
			s.offerPairing(sameMoment, s.linkTo(twin), timeSign)
		}
	}
	for other := range routedForm {
		if !d.trades.has(other) || other.isCapture() == t.form.isCapture() {
			continue
		}
		like := t
		like.form = other
		twin := s.find(d, byForm, like, t.form, func(o *trade) bool { return agree(o.order, t.order) && isOpen(o) })
		if twin != nil {
			s.offerPairing(sameCapture, s.linkTo(twin), valuesSign)
		}
	}
}

// mayBeRenamed reports whether a fill of another session and ExecID has more in common than its values. A desk often
// trades the same amount at several venues at once.
func (s *copySearch) mayBeRenamed(o *trade) bool {
	t, perSecond := &s.fill, s.schema.Unit().PerSecond()
	sameInstant := t.ts%perSecond != 0 && (o.ts-t.ts)%(3600*perSecond) == 0 // in any time zone
	return same(o.client, t.client) || same(o.order, t.order) || sameInstant
}

// doubtRouted marks a fill that may be one of another session of its router, with other values such as a markup.
func (s *copySearch) doubtRouted(other uint32) {
	l := s.link(other, s.fill.session)
	if l.sign != "" || !slices.Contains(s.day.trades.counting, other) {
		return
	}
	isSent := l.outbound == s.fill.session
	if !isSent && slices.Contains(s.day.trades.counting, s.fill.session) { // the router's own fills have the mark
		return
	}
	s.report.mayBeDuplicate = true
	s.notes.add("fills on both sides of a router that are not copies", "one that "+l.router+" passes on counts twice "+
		"if its symbol, side, price or quantity changes; "+settling(fixrecord.CauseDuplicates, "", "")+
		"; if it sends no fills of its own, use a new stream and "+advice("", "skip 49="+l.router))
}

func (s *copySearch) offerPairing(subject string, l *link, by sign) {
	s.report.mayBeDuplicate = true
	about := l.names + " by " + string(by)
	if !s.notes.againFor(subject, about) {
		s.notes.addFor(subject, about, "if they are the same trades, "+
			settling(fixrecord.CauseDuplicates, "", "copies "+about))
	}
}

// noteCopy takes note of a fill that does not count.
func (h *History) noteCopy(original, duplicate *trade) {
	l := h.link(original.session, duplicate.session)
	if l.sign != "" || h.notes.againFor(copiedFills, l.names) { // a rule has decided it
		return
	}
	h.notes.addFor(copiedFills, l.names, "each counts once, and its copy is stored as a memo; if they are different "+
		"trades, use a new stream and "+advice("", "separate "+l.names))
}

// lacksProof reports whether a stored copy contradicts its original, or shares only the values with it. A record cannot
// change, and a second one could double a true copy, so its day gets a doubt when its report comes again.
func (h *History) lacksProof(original, duplicate *trade) bool {
	l := h.link(original.session, duplicate.session)
	switch {
	case l.sign != "":
		return l.sign == separateSign
	case l.router != "":
		return !h.isNear(original, duplicate)
	}
	return !l.sameSender && !agree(original.client, duplicate.client)
}

// samplesMax is how many fills of a day the later ones of their session are compared with. A sample stays in the
// processor's cache, and is enough to notice a sender that repeats its fills under other OrderIDs.
const samplesMax = 1024

// A sampled has the IDs of the first fill with some ExecID and values in its session.
type sampled struct {
	order  uint64
	client uint32
}

// sample adds a fill to the sample of its day, and reports whether that may have it under another OrderID.
func (d *tradingDay) sample(t *trade) bool {
	key := t.lot ^ t.exec ^ uint64(t.session)
	if first := d.samples.Find(key); first != nil {
		return first.order != t.order && agree(first.client, t.client)
	}
	if d.samples.Len() < samplesMax {
		first, _ := d.samples.Put(key)
		*first = sampled{t.order, t.client}
	}
	return false
}

func (h *History) sample(d *tradingDay, t *trade, r *Report) {
	if !d.sample(t) {
		return
	}
	if l := h.link(t.session, t.session); l.sign == "" {
		(&copySearch{History: h, report: r}).offerPairing(sameIDs, l, execSign)
	}
}
