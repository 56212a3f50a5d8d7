package query

import (
	"context"
	"time"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/shapes"
)

// learnDays reads a session's last active days from the stream, and caches them in r.days.
func (r *orderRun) learnDays(ctx context.Context, session int64) error {
	if _, isKnown := r.Days[session]; isKnown {
		return nil
	}
	day := r.own.members[ofDay].Name
	var lastTime int64
	lastDay := func(p Pred) (uint32, error) {
		q := r.upToEnd(r.q).Where(Eq(r.own.members[ofSource].Name, session)).Where(p).Reverse().Limit(1)
		for rows, err := range q.storedRows(ctx, day, "ts") {
			if err != nil {
				return 0, err
			}
			r.addWitness(session, rows)
			lastTime = max(lastTime, rows.Bits(1)[0])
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
	days := orders.SessionDays{Last: max(last, lastTraded), SecondTraded: secondTraded, HasOnlyFills: !hasEvents,
		LastSecond: lastTime / r.PerSecond}
	if days.Previous, err = lastDay(Lt(day, days.Last)); err != nil {
		return err
	}
	days.HasPaused, err = r.pausesBetween(ctx, session, days.Previous, days.Last)
	r.Days[session] = days
	return err
}

// pausesBetween reports whether a session has no record for an hour between two days.
func (r *orderRun) pausesBetween(ctx context.Context, session int64, earlier, later uint32) (bool, error) {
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
			r.addWitness(session, rows)
		}
	}
	return times[1]-times[0] >= int64(time.Hour/time.Second)*r.PerSecond, nil
}

// addWitness remembers that the first of some rows has shown a day of a session. A checkpoint keeps such records.
func (r *orderRun) addWitness(session int64, rows *Rows) {
	r.witnesses[session] = append(r.witnesses[session], placeIn(rows, 0))
}
