package query

import (
	"context"

	"example.com/ledger/internal/roles"
	"example.com/ledger/shapes"
)

// Many venues do not report the end of an order that is good only for the day. But the field day may be a date in UTC,
// and an order of Friday night is for Monday. So such an order is surely over only on the second later day with fills.

// sessionDays are the last days of a session.
type sessionDays struct {
	last         uint32 // with any record
	secondTraded uint32 // the one before the last with fills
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
	r.days[session] = sessionDays{max(last, lastTraded), secondTraded}
	return err
}

// settleDay ends a working day order, or doubts it, if its day has passed by the day now.
func (t *orderTable) settleDay(s *orderState, now uint32) {
	if s.notes&markDayOnly == 0 || s.isOver() || now <= s.day {
		return
	}
	days := t.days[s.source]
	if days.last > s.day {
		s.notes |= noteDayPassed
	}
	if days.secondTraded > s.day {
		s.ending = shapes.Expire
	}
}
