package query

import (
	"context"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Orders merges two streams by time, and keeps the stored order of each. So a record that is older than one before it
// waits for that one, which may be of any order. This file finds the time at which each record of a group has its turn.

// A streamClock has the latest time among the records of a stream that are events of orders.
type streamClock struct {
	isEvent     Pred
	filter      *Filter // of isEvent
	latest      int64
	latestSaved int64 // among the records of an opening
	hasWaited   bool  // some record is older than one before it
}

func (s *liveSource) bindClock() (err error) {
	c := &s.clock
	c.isEvent, c.latest, c.latestSaved = And(), math.MinInt64, math.MinInt64
	if s.orderSource == s.run.fills {
		var named []Pred
		for _, n := range s.names {
			named = append(named, Not(isEmpty(n.Member)))
		}
		c.isEvent = Or(named...)
	}
	if s.amends {
		isPlain, err := ParseWhere(s.q.s, fmt.Sprintf("%s & %d == 0", s.members[ofFlags].Name, amendmentBits))
		if err != nil {
			return err
		}
		c.isEvent = And(c.isEvent, isPlain)
	}
	c.filter, err = s.q.filter(c.isEvent)
	return err
}

// turnOf returns the time at which an event of the group is applied.
func (g *orderGroup) turnOf(e *orders.Event) int64 {
	if turn, waits := g.turns[e.Origin]; waits {
		return turn
	}
	return e.TS
}

func (g *orderGroup) setTurn(source int, seq uint64, turn int64) {
	if g.turns == nil {
		g.turns = map[orders.Origin]int64{}
	}
	g.turns[orders.Origin{Seq: seq, IsFill: source == ofFills}] = turn
}

// timeNew notes the turn of a new record, which its groups already have.
func (l *LiveOrders) timeNew(source int, record []byte, keys []orderKey) {
	c, ts := &l.streams[source].clock, schema.Time(record)
	if len(l.streams) == 1 || !c.filter.Match(record) {
		return
	}
	c.latest = max(c.latest, ts)
	if ts == c.latest {
		return
	}
	c.hasWaited = true
	for _, key := range keys {
		l.groups.byID[key].setTurn(source, schema.Seq(record), c.latest)
	}
}

// timeRecalled finds the turns in the groups that were just recalled. The first call also sets the clocks. A later one
// reads the times only of a stream in which some record has waited.
func (l *LiveOrders) timeRecalled(ctx context.Context, snapshots []*stream.Snapshot, isFirst bool) error {
	for i, s := range l.streams {
		if len(l.streams) == 1 || (!isFirst && !s.clock.hasWaited) {
			continue
		}
		groupsOf, end := map[uint64][]*orderGroup{}, stream.Seq(0)
		for _, g := range l.groups.changed {
			for record := range slices.Chunk(g.records[i], s.q.s.Width()) {
				seq := schema.Seq(record)
				groupsOf[seq], end = append(groupsOf[seq], g), max(end, stream.Seq(seq)+1)
			}
		}
		if isFirst {
			end = s.next
		}
		c, saved := &s.clock, s.endOfSaved()
		latest := c.latestSaved
		q := From(snapshots[i]).Where(And(Ge("seq", s.first), Lt("seq", end), c.isEvent))
		err := q.OnMissing(func(*stream.DroppedError) {}).eachRows(ctx, []string{"ts"}, func(rows *Rows) error {
			for row, ts := range rows.Bits(0) {
				latest = max(latest, ts)
				if rows.Seq(row) < saved {
					c.latestSaved = latest
				}
				if ts == latest {
					continue
				}
				c.hasWaited = true
				for _, g := range groupsOf[uint64(rows.Seq(row))] {
					g.setTurn(i, uint64(rows.Seq(row)), latest)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		c.latest = max(c.latest, latest)
	}
	return nil
}
