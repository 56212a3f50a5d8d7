package fix

import (
	"bytes"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A report with the identity and the values of a known fill is a repeat, unless something speaks against that. These
// reports all have the ExecID E1, the OrderID O1, and 100 at 10:
//
//	   TransactTime  CumQty  flag        result
//	1  14:30         100                 a fill
//	2  14:30         100                 a repeat of 1: nothing differs, whatever its SendingTime
//	3  14:30         200                 a second fill; so is one with another account, ClOrdID, originator or time
//	4  14:35         200     PossResend  a repeat of 3: a resend may be built again, and then differs in such tags
//	5  14:31         300     PossDup     a third fill: a retransmission keeps both its time and its CumQty
//
// A record has no CumQty and no originator. So if the stream has only 1, it could as well be the record of 3. The first
// report that fits a record claims it, and supplies those tags. A log with 1 and 3 thus appends one fill, in either
// order, and nothing the next time. A log with only 3 appends a memo with its CumQty, by which queries find that the
// order lacks a fill. With the rule shared-ids, records keep both tags.

// ErrOtherValues means that a trade has the IDs of an earlier one and not its values, and that nothing else tells them
// apart.
var ErrOtherValues = errors.New("an earlier report of this session, day and order has this ExecID, " +
	"but another symbol, price, quantity or ExecRefID")

// A likeness says how sure it is that a report repeats an execution.
type likeness uint8

const (
	unlike          likeness = iota
	excused                  // something differs, but may differ in a repeat
	unopposed                // nothing speaks against it
	sameTime                 // and it has the same time
	excusedByCumQty          // something differs, but the CumQty is the same, which says more than a record can
	sameCumQty               // nothing speaks against it, and the CumQty is the same
	sameMessage              // and so is the time
)

// describeFill completes an execution with what the record of a fill or a copy says.
func (h *History) describeFill(e *execution, rec []byte, flags uint32) {
	e.account, e.timed = uint32(h.get(rec, &h.account)), true
	if client := h.client.Bytes(rec); !isEmpty(client) {
		e.client = markOf(client)
	}
	e.unpriced = flags&fixrecord.Unpriced == fixrecord.Unpriced
	e.doubted = flags&fixrecord.Duplicate == fixrecord.Duplicate
	e.late = flags&fixrecord.Late != 0
	e.rebuilt = flags&(fixrecord.Late|fixrecord.Rebuilt|fixrecord.Status|fixrecord.Stopped) != 0
}

// executionOf returns what a stored record says about its execution. Order events and amendments get no tags: they
// count no position twice, or are told apart by their ExecRefID.
func (h *History) executionOf(rec []byte, hashed *hashes) execution {
	e := execution{identity: hashed.identity, values: hashed.values, ts: schema.Time(rec), fees: h.feesOf(rec)}
	if !h.isFill(rec) && !h.isCopy(rec) {
		return e
	}
	h.describeFill(&e, rec, uint32(h.get(rec, &h.flags)))
	if kept, ok := bytes.CutPrefix(h.ref.Bytes(rec), []byte(fixrecord.SharedID)); ok {
		e.cumQty = markOf(kept[:max(bytes.IndexAny(kept, " \x00"), 0)])
	}
	return e
}

// describe sets e as executionOf would, and adds what only the report says.
func (h *History) describe(e *execution, rec []byte, r *Report, hashed *hashes) {
	e.identity, e.values, e.ts = hashed.identity, hashed.values, schema.Time(rec)
	e.fees = h.feesOf(rec)
	if r.Kind != shapes.Execute {
		return
	}
	if r.Flags&amendmentFlags == 0 {
		h.describeFill(e, rec, r.Flags)
		e.timed = r.Timed && !r.habits.mapsTime
	}
	e.cumQty, e.origin = r.cumQtyMark, r.origin
	e.rebuilt = e.rebuilt || r.rebuilt
}

var markSeed = maphash.MakeSeed()

// markOf returns a hash of a text, which is 0 only for the empty one.
func markOf(text []byte) uint32 {
	if len(text) == 0 {
		return 0
	}
	return max(uint32(maphash.Bytes(markSeed, text)), 1)
}

// agree reports whether two values are equal, or one is unknown.
func agree[T uint16 | uint32 | uint64](a, b T) bool { return a == b || a == 0 || b == 0 }

// same reports whether two values are known and equal.
func same[T uint32 | uint64](a, b T) bool { return a == b && a != 0 }

// A repeatSearch compares a report with the executions that have its identity.
type repeatSearch struct {
	*Report
	reported *execution
	hasRoom  bool  // its CumQty covers it beside the known fills of its order
	perDay   int64 // units of time
}

// agreesButForAccount reports whether nothing except the account speaks against a repeat.
func (s *repeatSearch) agreesButForAccount(known *execution) bool {
	e := s.reported
	otherTime := known.timed && e.timed && known.ts != e.ts
	return !otherTime && agree(known.cumQty, e.cumQty) && agree(known.client, e.client) && agree(known.origin, e.origin)
}

func (s *repeatSearch) agrees(known *execution) bool {
	return s.agreesButForAccount(known) && agree(known.account, s.reported.account)
}

// excuses reports whether a repeat may differ from a known execution as the report does.
func (s *repeatSearch) excuses(known *execution) bool {
	e := s.reported
	otherCumQty := !agree(known.cumQty, e.cumQty)
	switch {
	case s.habits.trustsIDs:
		return true
	case !agree(known.origin, e.origin):
		return false
	case s.habits.sharesIDs && e.cumQty == 0: // only the other tags can tell its fills apart
		return false
	case s.retransmitted && !known.rebuilt:
		return !otherCumQty || known.ts == e.ts
	case s.Resent || e.rebuilt:
		return true
	case known.rebuilt: // the report may be its original, unless it is a later fill
		return e.ts <= known.ts || !otherCumQty && !s.hasRoom
	case s.mayBeReplay(known):
		return true
	}
	// The stream does not remember the rules for accounts, so it may have this very message under another one.
	mayBeRemapped := known.isUnclaimed() && known.ts == e.ts && !s.habits.sharesIDs
	return mayBeRemapped && s.agreesButForAccount(known)
}

// mayBeReplay reports whether only the time differs, with midnight UTC in between. Many sessions start again then, and
// replay the trading day without a flag. A CumQty would decide it.
func (s *repeatSearch) mayBeReplay(known *execution) bool {
	timeless := *known
	timeless.timed = false
	return s.reported.cumQty == 0 && known.ts/s.perDay != s.reported.ts/s.perDay && s.agrees(&timeless)
}

func (s *repeatSearch) likeness(known *execution) likeness {
	e := s.reported
	switch {
	case known.values != e.values:
		return unlike
	case !s.agrees(known) && !s.excuses(known):
		return unlike
	case !s.agrees(known) && same(known.cumQty, e.cumQty):
		return excusedByCumQty
	case !s.agrees(known):
		return excused
	case same(known.cumQty, e.cumQty) && known.ts == e.ts:
		return sameMessage
	case same(known.cumQty, e.cumQty):
		return sameCumQty
	case known.ts == e.ts:
		return sameTime
	}
	return unopposed
}

// conflicts reports whether a known execution has other values, and nothing shows that the report is another fill.
func (s *repeatSearch) conflicts(known *execution) bool {
	e := s.reported
	switch {
	case known.values == e.values, s.habits.sharesIDs:
		return false
	case s.habits.trustsIDs:
		return true
	case !agree(known.cumQty, e.cumQty), !agree(known.origin, e.origin):
		return false
	case known.cumQty == 0 && known.ts != e.ts && s.hasRoom:
		return false
	}
	return s.Resent || s.agrees(known)
}

// best returns the candidate that the report most likely repeats.
func (s *repeatSearch) best(all *executions, candidates []int32) (best int32, like likeness) {
	for _, i := range candidates {
		if l := s.likeness(all.at(i)); l > like {
			best, like = i, l
		}
	}
	return best, like
}

// claim completes a known execution with the report that repeats it, so that it cannot stand for another fill too.
func (s *repeatSearch) claim(all *executions, i int32) {
	known, claimed := all.at(i), *s.reported
	isOriginal := known.rebuilt && !claimed.rebuilt && !s.Resent
	if !isOriginal && (!known.isUnclaimed() || !s.agrees(known)) {
		return
	}
	if !claimed.timed {
		claimed.ts = known.ts // by which the record's own message still finds it
	}
	claimed.stored, claimed.late, claimed.claimed = known.stored, known.late, true
	claimed.fees, claimed.unpriced, claimed.doubted = known.fees, known.unpriced, known.doubted
	all.replace(i, &claimed)
}

// findRepeated returns the execution that a report repeats, or nil. It sets Report.sharesID.
func (h *History) findRepeated(today *tradingDay, rec []byte, r *Report, e *execution,
	order uint64) (*execution, error) {
	all := &today.executions
	s := repeatSearch{Report: r, reported: e, perDay: h.perDay}
	candidates := all.candidates(e)
	r.sharesID = len(candidates) > 0
	if r.sharesID {
		if r.Kind != shapes.Execute || r.Status && !r.Counts {
			return all.at(candidates[0]), nil
		}
		s.hasRoom = h.hasRoom(today, rec, r, order)
		if i, like := s.best(all, candidates); like != unlike {
			h.checkDropped(today, rec, &s, all.at(i), order)
			s.claim(all, i)
			return all.at(i), nil
		}
	}
	if other, err := h.onOtherDay(today, rec, &s); other != nil || err != nil {
		return other, err
	}
	for _, i := range candidates {
		if s.conflicts(all.at(i)) {
			return nil, fmt.Errorf("%w; if they are different fills, use a new stream and %s", ErrOtherValues,
				advice("", "shared-ids"))
		}
	}
	return nil, nil
}

// noteSharedID tells the user of a fill that counts although it has the identity of another.
func (h *History) noteSharedID(d *tradingDay, rec []byte, r *Report, order uint64) {
	isProven := r.HasCumQty && r.CumQty == h.filled(d, order)+h.get(rec, &h.qty)
	if isProven && !r.habits.sharesIDs {
		h.notes.add("further fills under the ExecID of an earlier one, as their CumQty shows", "each counts; import "+
			"all logs of a day together, or use a new stream and "+advice("", "shared-ids"))
	}
}

// mayRepeat reports whether a fill that counts differs from one with its identity only as a rebuilt report would.
func (h *History) mayRepeat(d *tradingDay, rec []byte, r *Report, e *execution) bool {
	const subject = "fills that have the ExecID, order and values of an earlier one"
	isTwin := func(i int32) bool {
		known := d.executions.at(i)
		sameOwner := agree(known.account, e.account) && agree(known.origin, e.origin)
		return known.values == e.values && sameOwner && agree(known.cumQty, e.cumQty)
	}
	isProven := r.habits.sharesIDs || h.hasRoom(d, rec, r, h.hash(rec).order)
	if isProven || !h.isFill(rec) || !slices.ContainsFunc(d.executions.candidates(e), isTwin) {
		return false
	}
	if !h.notes.again(subject) {
		h.notes.add(subject, "if they are repeats, "+settling(fixrecord.CauseDuplicates, r.habits.sender, "trust-ids"))
	}
	return true
}

// checkDropped looks for signs that a report which is left out was a fill of its own.
func (h *History) checkDropped(d *tradingDay, rec []byte, s *repeatSearch, known *execution, order uint64) {
	const subject = "reports that are left out as repeats, and may be further fills"
	e := s.reported
	if s.habits.trustsIDs || s.habits.sharesIDs || h.isAmendment(rec) {
		return
	}
	saysResent := s.Resent || e.rebuilt || known.rebuilt
	isReplay := !saysResent && e.timed && known.ts != e.ts && e.cumQty == 0
	isFromHub := e.origin != 0 && len(s.memory.origins[s.habits.sender]) > 1
	isOtherMessage := !saysResent && known.ts != e.ts
	isOfOtherVenue := known.isUnclaimed() && (s.hasNewOrigin || (isFromHub && isOtherMessage))
	if isReplay || isOfOtherVenue {
		h.notes.add(subject, settling(fixrecord.CauseRepeats, "", "")+"; if the sender gives several fills one "+
			"ExecID, use a new stream and "+advice("", "shared-ids"))
		h.doubtDay(rec, s.Report, fixrecord.CauseRepeats)
	}
	s.exceedsFills = !same(known.cumQty, e.cumQty) && h.exceedsFills(d, rec, s.Report, order)
}
