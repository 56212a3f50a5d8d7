package query

import (
	"context"
	"fmt"
	"math"

	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// An order of a FIX session also ends without any report: when the session has traded on later days, or has passed the
// order's ExpireTime. So LiveOrders follows the days of each session, and replays the open orders when those change.
// Time that goes back could open an order that the view has forgotten, and ends the view.

// liveDays has what LiveOrders knows of the sessions besides orders.Rules.Days.
type liveDays struct {
	sessions map[int64]*liveSession
	outdated map[int64]bool // the sessions whose days a new record may have changed
	settled  []settledTime  // by partition
}

type liveSession struct {
	tradedOn   uint32 // the day of the last new fill
	nextExpiry int64  // no order in memory expires by its ExpireTime before this second has passed
	passed     int64  // no order has expired by an ExpireTime from this second on
}

// A settledTime follows the time of the report that is stored some hundred places before the newest. A report that is
// older makes Orders sort all reports by time, or may.
type settledTime struct {
	time, next int64
	count      int // of the reports since next
}

const settledAfter = 512

func (d *liveDays) outdate(session int64) {
	if d.outdated == nil {
		d.outdated = map[int64]bool{}
	}
	d.outdated[session] = true
}

func (l *LiveOrders) readSettledTimes(ctx context.Context, q *Query) error {
	l.days.settled = nil
	for i, v := range q.snapshots() {
		next, time := l.streams[ofOrders].partitions[i].next, int64(math.MinInt64)
		if next > v.Oldest()+settledAfter {
			if err := From(v).Where(Ge("seq", next-settledAfter)).firstTime(ctx, &time); err != nil {
				return err
			}
		}
		l.days.settled = append(l.days.settled, settledTime{time: time, next: time})
	}
	return nil
}

// followDays updates the trading days of a session with a new execution report, or notes that they must be read again.
func (l *LiveOrders) followDays(record linkedRecord) error {
	s, ts := l.streams[ofOrders], schema.Time(record.row)
	settled := &l.days.settled[record.partition]
	if ts < settled.time && !l.rules.isUnordered {
		return fmt.Errorf("%w: record %d is much older than those before it", ErrNotLive, record.seq())
	}
	settled.count++
	if settled.count == settledAfter {
		*settled = settledTime{time: max(settled.time, settled.next), next: ts}
	}
	id, day := int64(numberOf(s.members[ofSource], record.row)), uint32(numberOf(s.members[ofDay], record.row))
	days, isKnown := l.rules.Days[id]
	if !isKnown {
		l.days.outdate(id)
		return nil
	}
	session, kind, second := l.days.sessions[id], s.executions.kindOf(record.row), ts/l.rules.PerSecond
	isFirstFill := kind == shapes.Execute && day != session.tradedOn
	isFirstEvent := days.HasOnlyFills && kind != shapes.Execute && kind != shapes.Memo
	if kind == shapes.Execute {
		session.tradedOn = day
	}
	if day != days.Last || isFirstFill || isFirstEvent || second < days.LastSecond || second > session.nextExpiry {
		l.days.outdate(id)
		return nil
	}
	days.LastSecond = second
	l.rules.Days[id] = days
	return nil
}

// learnSessions learns the days of all sessions, so that a later change shows.
func (l *LiveOrders) learnSessions(ctx context.Context, h *liveHistory) error {
	sessions, err := new(*h.all[ofOrders]).By(l.rules.own.members[ofSource].Name).Run(ctx, Count())
	if err != nil {
		return err
	}
	l.days.sessions = map[int64]*liveSession{}
	for i := range sessions.Len() {
		id, _ := sessions.At(i, 0).Int64()
		l.days.outdate(id)
	}
	return l.refreshDays(ctx, h)
}

// refreshDays reads the outdated days of sessions again. If a change can affect the open orders, those are replayed.
func (l *LiveOrders) refreshDays(ctx context.Context, h *liveHistory) error {
	if len(l.days.outdated) == 0 {
		return nil
	}
	queries, err := h.queries()
	if err != nil {
		return err
	}
	r := *l.rules
	r.q, r.witnesses = queries[ofOrders], map[int64][]orders.Place{}
	concernsOpen := false
	for id := range l.days.outdated {
		old, wasKnown := r.Days[id]
		delete(r.Days, id)
		if err := r.learnDays(ctx, id); err != nil {
			return err
		}
		now := r.Days[id]
		if !wasKnown {
			l.days.sessions[id] = &liveSession{nextExpiry: math.MaxInt64, passed: now.LastSecond}
			continue
		}
		session := l.days.sessions[id]
		goesBack := now.SecondTraded < old.SecondTraded || now.LastSecond < session.passed
		if l.watcher != nil && (goesBack || now.HasOnlyFills != old.HasOnlyFills) {
			return fmt.Errorf("%w: the days of a session have changed", ErrNotLive)
		}
		old.LastSecond = now.LastSecond
		if now != old || now.LastSecond > session.nextExpiry {
			concernsOpen, session.nextExpiry = true, math.MaxInt64
		}
	}
	clear(l.days.outdated)
	if concernsOpen {
		for g := range l.groups.all {
			if len(g.open) > 0 {
				l.groups.noteChanged(g)
			}
		}
	}
	return nil
}

// noteExpiries updates each session's next and last ExpireTime from the orders of a replay.
func (d *liveDays) noteExpiries(t *orders.Table) {
	for id, second := range t.ExpireTimes {
		if session := d.sessions[id]; second < t.Days[id].LastSecond {
			session.passed = max(session.passed, second+1)
		} else {
			session.nextExpiry = min(session.nextExpiry, second)
		}
	}
}
