package query

import (
	"context"

	"example.com/ledger/internal/roles"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Many venues do not report that a day order has expired, so expiry must be inferred. A record with a later date proves
// nothing: a session may cross midnight UTC, and an order placed on Friday night is valid on Monday. A day order
// therefore counts as expired only once its session has had fills on two later days.

// sessionDays holds the latest days on which a FIX session was active. They show whether a day order has expired.
type sessionDays struct {
	last         uint32 // the last day with any record, as YYYYMMDD
	secondTraded uint32 // the second to last day with fills
	hasOnlyFills bool   // the session reports nothing but fills, so a cancellation would go unseen
}

// learnDays reads a session's last active days from the stream, and caches them in r.days.
func (r *orderRun) learnDays(ctx context.Context, session int64) error {
	if _, isKnown := r.days[session]; isKnown {
		return nil
	}
	day := r.own.members[ofDay].Name
	lastDay := func(p Pred) (uint32, error) {
		q := r.upToEnd(r.q).Where(Eq(r.own.members[ofSource].Name, session)).Where(p).Reverse().Limit(1)
		for rows, err := range q.storedRows(ctx, day) {
			if err != nil {
				return 0, err
			}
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
	r.days[session] = sessionDays{max(last, lastTraded), secondTraded, !hasEvents}
	return err
}

func (r *orderRun) learnLastTime(ctx context.Context) error {
	for _, v := range r.q.snapshots() {
		one := *r.q
		one.v, one.several = v, nil
		q := r.upToEnd(&one).OnMissing(func(*stream.DroppedError) {}).Reverse().Limit(1)
		for rows, err := range q.storedRows(ctx, "ts") {
			if err != nil {
				return err
			}
			r.lastTime = max(r.lastTime, rows.Bits(0)[0])
		}
	}
	return nil
}

// isOfLastDay reports whether s has a record on the last trading day. Only execution reports store the day, so other
// streams use the UTC date.
func (r *orderRun) isOfLastDay(s *orderState) bool {
	if r.isReports {
		return s.day >= r.days[s.source].last
	}
	perDay := secondsPerDay * r.perSecond
	return s.lastEvent/perDay >= r.lastTime/perDay
}

// settleDay expires an open order if its TimeInForce or expiry date has passed by the given day (YYYYMMDD). If the
// expiry is only likely, the order stays open and gets a warning note. This is rule 5 in orders_rules.go.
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
	case days.secondTraded > lastDay: // no TimeInForce was stated, and two later days have had fills
		s.notes |= noteLapsed
	}
}
