package query

import (
	"context"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/shapes"
)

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

	witnesses []recordPlace // the records that show the days, which a checkpoint keeps
}

// learnDays reads a session's last active days from the stream, and caches them in r.days.
func (r *orderRun) learnDays(ctx context.Context, session int64) error {
	if _, isKnown := r.days[session]; isKnown {
		return nil
	}
	day := r.own.members[ofDay].Name
	var witnesses []recordPlace
	lastDay := func(p Pred) (uint32, error) {
		q := r.upToEnd(r.q).Where(Eq(r.own.members[ofSource].Name, session)).Where(p).Reverse().Limit(1)
		for rows, err := range q.storedRows(ctx, day) {
			if err != nil {
				return 0, err
			}
			witnesses = append(witnesses, recordPlace{rows.Stream(0), rows.Seq(0)})
			return uint32(rows.Bits(0)[0]), nil
		}
		return 0, nil
	}
	fills := oneOf(r.q.codes(roles.Kind), uint8(shapes.Execute))
	last, err := lastDay(Pred{})
	if err != nil {
		return err
	}
	lastTraded, err := lastDay(fills)
	if err != nil {
		return err
	}
	secondTraded, err := lastDay(And(fills, Lt(day, lastTraded)))
	if err != nil {
		return err
	}
	events := Not(oneOf(r.q.codes(roles.Kind), uint8(shapes.Execute), uint8(shapes.Memo)))
	hasEvents, err := r.hasRecord(ctx, And(Eq(r.own.members[ofSource].Name, session), events))
	if err != nil {
		return err
	}
	days := sessionDays{last: max(last, lastTraded), secondTraded: secondTraded, hasOnlyFills: !hasEvents}
	if days.previous, err = lastDay(Lt(day, days.last)); err != nil {
		return err
	}
	days.witnesses = witnesses
	days.hasPaused, err = r.pausesBetween(ctx, session, &days)
	r.days[session] = days
	return err
}

// pausesBetween reports whether a session has no record for an hour between its last two days.
func (r *orderRun) pausesBetween(ctx context.Context, session int64, days *sessionDays) (bool, error) {
	earlier, later := days.previous, days.last
	if earlier == 0 {
		return false, nil
	}
	var times [2]int64
	for i, day := range []uint32{earlier, later} {
		ofDay := And(Eq(r.own.members[ofSource].Name, session), Eq(r.own.members[ofDay].Name, day))
		q := r.upToEnd(r.q).Where(ofDay).Limit(1)
		if day == earlier {
			q.Reverse()
		}
		for rows, err := range q.storedRows(ctx, "ts") {
			if err != nil {
				return false, err
			}
			times[i] = rows.Bits(0)[0]
			days.witnesses = append(days.witnesses, recordPlace{rows.Stream(0), rows.Seq(0)})
		}
	}
	return times[1]-times[0] >= secondsPerHour*r.perSecond, nil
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
