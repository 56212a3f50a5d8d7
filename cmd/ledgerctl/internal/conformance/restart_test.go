package conformance

import (
	"slices"
	"time"

	"example.com/ledger/store"
)

// A progress is how far a consumer gets before it stops.
type progress int

const (
	uncommitted progress = iota // it has records, and has committed none
	partly                      // it has committed some
	toTheEnd
)

// A consumeOpen runs a consumer of a stream of createOpen, and returns the records that it got.
type consumeOpen func(stream, consumer string, how progress) result

// expire compacts a stream whose tombstones expire at once, until its base file has none.
func (c *cell) expire(name string) {
	c.must("compact $ROOT/" + name)
	c.must("compact $ROOT/" + name)
}

// restartConsumers stops consumers in each state. One must get ErrCompacted if, and only if, tombstones that it
// may need expire before it restarts.
func (c *cell) restartConsumers(name string, consume consumeOpen) result {
	if r := c.createOpen(name, "1ns"); r.err != nil {
		return r
	}
	start := func(consumer string, how progress) []row {
		r := consume(name, consumer, how)
		c.ok(r.err)
		return r.rows
	}
	toOldest := func(consumer string) {
		c.must("consumers $ROOT/" + name + " --name " + consumer + " --position oldest")
	}
	toOldest("idle")
	c.expire(name)
	for consumer, how := range map[string]progress{"uncommitted": uncommitted, "partly": partly} {
		before := start("resumed-"+consumer, how)
		c.replays(result{rows: slices.Concat(before, start("resumed-"+consumer, toTheEnd))}, updates)
		start(consumer, how)
	}
	c.must("consumers $ROOT/" + name + " --name timed --position 1970-01-01T00:00:00.000000002Z")
	c.replays(consume(name, "timed", toTheEnd), updates)
	c.appendUpdates(name, updates, 2*updates)
	c.expire(name)
	c.replays(consume(name, "idle", toTheEnd), 2*updates)
	for _, consumer := range []string{"uncommitted", "partly"} {
		c.refused(consume(name, consumer, toTheEnd), "removed tombstones")
		toOldest(consumer)
		c.replays(consume(name, consumer, toTheEnd), 2*updates)
	}
	return result{}
}

// consumeOpen is a consumeOpen. To stop within the base file, it commits a position there itself.
func (p program) consumeOpen(name, consumer string, how progress) (r result) {
	s, err := p.db.Open(p.ctx, name, store.OpenOptions{MaxStaleness: new(time.Duration)})
	p.ok(err)
	for records, err := range s.Consume(p.ctx, consumer, store.ConsumeOptions{}) {
		if err != nil {
			return result{err: err}
		}
		r.rows = append(r.rows, rowsOf(records)...)
		if how == partly && !p.set {
			named, err := s.Consumer(p.ctx, consumer)
			p.ok(err)
			next := records.Cursor[0].Next
			next.Seq = 3
			p.ok(named.Commit(p.ctx, next))
		}
		if how != toTheEnd || records.Cursor.Remaining() == 0 {
			break
		}
	}
	return r
}
