package orders

import "example.com/ledger/shapes"

// Many venues do not report that a day order has expired, so expiry must be inferred. A record with a later date proves
// nothing: a session may cross midnight UTC, and an order placed on Friday night is valid on Monday. A day order
// therefore counts as expired only once its session has had fills on two later days.

// SessionDays holds the latest days on which a FIX session was active. They show whether a day order has expired.
type SessionDays struct {
	LastSecond   int64  // the Unix time of the last record
	Last         uint32 // the last day with any record, as YYYYMMDD
	SecondTraded uint32 // the second to last day with fills
	Previous     uint32 // the day with records before the last
	HasPaused    bool   // an hour without records lies between those two days, so a session has ended
	HasOnlyFills bool   // the session reports nothing but fills, so a cancellation would go unseen
}

// settleDay expires an open order if its TimeInForce or expiry date has passed by the given day (YYYYMMDD). If the
// expiry is only likely, the order gets a note, or the status unknown. This is rule 5 in rules.go.
func (t *Table) settleDay(s *orderState, now uint32) {
	if s.isOver() {
		return
	}
	if t.hasPassedExpireTime(s, now) {
		s.ending = shapes.Expire
		s.notes |= noteDayPassed
		return
	}
	lastDay := s.day
	if s.notes&flagLasting != 0 {
		if s.more == nil || s.more.expiry == 0 { // good till cancelled, with no expiry date
			return
		}
		lastDay = max(lastDay, s.more.expiry)
	}
	if now <= lastDay {
		return
	}
	days, isStated := t.Days[s.source], s.notes&(flagDayOnly|flagLasting) != 0
	switch {
	case s.more != nil && s.more.isExpiryUnsure: // a later report may have extended the expiry date
		if days.Last > s.more.expiry {
			s.notes |= noteLapsed
		}
	case isStated && days.SecondTraded > lastDay: // the session has had fills on two later days
		s.ending = shapes.Expire
		s.notes |= noteDayPassed
	case isStated && days.Last > lastDay: // a later day has begun, but the order may still be valid
		s.notes |= noteDayPassed
		if days.HasPaused || lastDay < days.Previous { // otherwise the session has only crossed midnight
			s.unsure |= unsureStatus
		}
	case days.SecondTraded > lastDay: // no TimeInForce was stated, and two later days have had fills
		s.notes |= noteLapsed
	}
}

// hasPassedExpireTime reports whether the order's session has a record after the order's ExpireTime. A report of the
// order itself from after that time shows that the venue has kept the order.
func (t *Table) hasPassedExpireTime(s *orderState, now uint32) bool {
	if s.more == nil || s.more.expiresAt == 0 || s.more.isExpiryUnsure || now <= s.more.expiry {
		return false
	}
	expiresAt := int64(s.more.expiresAt)
	return s.last/t.PerSecond < expiresAt && expiresAt < t.Days[s.source].LastSecond
}
