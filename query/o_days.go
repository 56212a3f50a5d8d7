package query

import "example.com/ledger/shapes"

// Many venues do not report that a day order has expired, so expiry must be inferred. A record with a later date proves
// nothing: a session may cross midnight UTC, and an order placed on Friday night is valid on Monday. A day order
// therefore counts as expired only once its session has had fills on two later days.

// sessionDays holds the latest days on which a FIX session was active. They show whether a day order has expired.
type sessionDays struct {
	last         uint32 // the last day with any record, as YYYYMMDD
	secondTraded uint32 // the second to last day with fills
	previous     uint32 // the day with records before the last
	hasPaused    bool   // an hour without records lies between those two days, so a session has ended
	hasOnlyFills bool   // the session reports nothing but fills, so a cancellation would go unseen
}

// settleDay expires an open order if its TimeInForce or expiry date has passed by the given day (YYYYMMDD). If the
// expiry is only likely, the order gets a note, or the status unknown. This is rule 5 in orders_rules.go.
func (t *orderTable) settleDay(s *orderState, now uint32) {
	if s.isOver() {
		return
	}
	lastDay := s.day
	if s.notes&markLasting != 0 {
		if s.more == nil || s.more.expiry == 0 { // good till cancelled, with no expiry date
			return
		}
		lastDay = max(lastDay, s.more.expiry)
	}
	if now <= lastDay {
		return
	}
	days, isStated := t.days[s.source], s.notes&(markDayOnly|markLasting) != 0
	switch {
	case s.more != nil && s.more.isExpiryUnsure: // a later report may have extended the expiry date
		if days.last > s.more.expiry {
			s.notes |= noteLapsed
		}
	case isStated && days.secondTraded > lastDay: // the session has had fills on two later days
		s.ending = shapes.Expire
		s.notes |= noteDayPassed
	case isStated && days.last > lastDay: // a later day has begun, but the order may still be valid
		s.notes |= noteDayPassed
		if days.hasPaused || lastDay < days.previous { // otherwise the session has only crossed midnight
			s.unsure |= unsureStatus
		}
	case days.secondTraded > lastDay: // no TimeInForce was stated, and two later days have had fills
		s.notes |= noteLapsed
	}
}
