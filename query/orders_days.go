package query

import (
	"context"

	"example.com/ledger/internal/roles"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Many venues do not report the end of an order that is good only for the day. But the field day may be a date in UTC,
// and an order of Friday night is for Monday. So such an order is surely over only on the second later day with fills.

// sessionDays are the last days of a session.
type sessionDays struct {
	last         uint32 // the last day with any record
	secondTraded uint32 // the second to last day with fills
	hasOnlyFills bool   // the session has only fills on all days, so it would not report a cancellation
}

// learnDays looks up the days of a session.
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

// learnLastTime looks up the time of the last record.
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

// isOfLastDay reports whether an order has a record on the last trading day. In states, that is a date in UTC.
func (r *orderRun) isOfLastDay(s *orderState) bool {
	if r.isReports {
		return s.day >= r.days[s.source].last
	}
	perDay := secondsPerDay * r.perSecond
	return s.lastEvent/perDay >= r.lastTime/perDay
}

// settleDay applies rule 5 of orders_rules.go as of the day now: only a report or a stated duration ends a working
// order.
func (t *orderTable) settleDay(s *orderState, now uint32) {
	if s.isOver() {
		return
	}
	lastDay := s.day
	if s.notes&markLasting != 0 {
		if s.more == nil || s.more.expiry == 0 { // new 59=1: good till cancelled
			return
		}
		lastDay = max(lastDay, s.more.expiry)
	}
	if now <= lastDay {
		return
	}
	days, isStated := t.days[s.source], s.notes&(markDayOnly|markLasting) != 0
	switch {
	case s.more != nil && s.more.isExpiryUnsure: // new 432=Monday, a replacement without a date, any report on Tuesday
		if days.last > s.more.expiry {
			s.notes |= noteLapsed
		}
	case isStated && days.secondTraded > lastDay: // new 59=0 on Monday, fills on Tuesday and Wednesday
		s.ending = shapes.Expire
		s.notes |= noteDayPassed
	case isStated && days.last > lastDay: // new 59=0 on Monday, any report on Tuesday
		s.notes |= noteDayPassed
	case days.secondTraded > lastDay: // new without 59 on Monday, fills on Tuesday and Wednesday
		s.notes |= noteLapsed
	}
}
