package partition

import (
	"context"
	"errors"
	"iter"
	"math"
	"sync"
	"time"

	"example.com/ledger/internal/base/lease"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// DelayDefault is how long a live record waits for those of other partitions.
const DelayDefault = 50 * time.Millisecond

// An Entry is one record of several partitions.
type Entry struct {
	ID
	Time   int64  // in the schema's unit
	Record []byte // in the form of docs/spec/format.md; valid until the loop's next turn
	// Late reports that a record with a later time came before it.
	Late bool
	// Next is the position after it in its partition.
	Next stream.Position
}

// A merge yields the records of several partitions as they come, by time.
//
// Each partition has a goroutine that hands over one batch at a time and waits until all
// of it has been yielded. A record waits until every other partition has shown one that
// is not earlier. It waits for as long as that takes where the other one is known to have
// more, and otherwise until delay after its own time, or after it came if its time is not
// one of the present: a partition in which nothing happens says nothing.
type merge struct {
	ctx    context.Context
	inner  context.Context // of the partitions' goroutines
	cancel func()          // ends it
	schema *schema.Schema
	delay  time.Duration
	parts  []source
	from   []iter.Seq2[stream.Batch, error]
	heads  []head
	open   int        // partitions that may have more
	came   chan batch // from all partitions
	newest int64      // the largest time that was yielded
}

// A head is what has come from a partition and was not yielded yet.
type head struct {
	batch
	time   int64         // of the first record of rows
	more   bool          // it is known to have more: nothing is yielded before that
	closed bool          // the writer has closed it, and all was yielded
	done   chan struct{} // the batch has been yielded
}

// A batch is what a partition's goroutine hands over.
type batch struct {
	partition int
	rows      []byte
	next      stream.Position // after the first record of rows
	lag       uint64          // records that are known to follow the batch
	at        int64           // when it came, in the schema's unit
	err       error
	end       bool // nothing more comes
}

// run yields until ctx ends, the loop is left, or a partition can't go on.
func (m *merge) run(yield func(Entry, error) bool) {
	var feeding sync.WaitGroup
	defer feeding.Wait()
	defer m.cancel()
	m.came, m.open, m.newest = make(chan batch), len(m.from), math.MinInt64
	for i := range m.from {
		m.heads[i].done = make(chan struct{}, 1)
		feeding.Go(func() { m.feed(m.inner, i) })
	}
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		first, second, missing, must := m.compare()
		wait, upTo := time.Duration(0), int64(math.MaxInt64)
		if first >= 0 && missing > 0 {
			wait, upTo = m.left(&m.heads[first])
		}
		if first >= 0 && !must && wait <= 0 {
			if !m.yield(first, second, upTo, yield) {
				return
			}
			if missing == 0 {
				continue
			}
		}
		b, ok := m.next(timer, first >= 0 && !must, wait)
		if b.partition < 0 { // ctx ended
			yield(Entry{}, m.ctx.Err())
			return
		}
		if ok && !m.take(b, yield) {
			return
		}
	}
}

// next waits for a batch: at most for so long, if timed. Partition is -1 if ctx ended.
func (m *merge) next(timer *time.Timer, timed bool, wait time.Duration) (b batch, ok bool) {
	var late <-chan time.Time
	if timed {
		if wait <= 0 {
			select {
			case b = <-m.came:
				return b, true
			default:
				return b, false
			}
		}
		timer.Reset(wait)
		late = timer.C
	}
	select {
	case b = <-m.came:
		return b, true
	case <-late:
		return b, false
	case <-m.ctx.Done():
		return batch{partition: -1}, false
	}
}

// take keeps what came from a partition, or yields its error. It reports whether the loop
// goes on.
func (m *merge) take(b batch, yield func(Entry, error) bool) bool {
	h := &m.heads[b.partition]
	switch {
	case m.ctx.Err() != nil:
		yield(Entry{}, m.ctx.Err())
		return false
	case b.end:
		m.open--
		if h.more = false; h.closed && m.open == 0 {
			yield(Entry{}, stream.ErrClosed)
		}
		return h.closed && m.open > 0 // the others have more to show
	case errors.Is(b.err, stream.ErrClosed):
		h.more, h.closed = true, true
		h.done <- struct{}{}
		return true
	case b.err != nil:
		if !yield(Entry{ID: ID{Partition: b.partition}}, b.err) {
			return false
		}
		h.more = m.goesOn(b)
		h.done <- struct{}{}
		return true
	}
	h.batch, h.time = b, schema.Time(b.rows)
	return true
}

// goesOn reports whether more is known to come after an error of a partition: records, or
// its end.
func (m *merge) goesOn(b batch) bool {
	var next stream.Seq
	if d, ok := errors.AsType[*stream.DroppedError](b.err); ok {
		next = d.To
	} else if r, ok := errors.AsType[*stream.RewoundError](b.err); ok {
		next = r.To
	} else {
		return true
	}
	snap, err := m.parts[b.partition].Snapshot()
	if err != nil {
		return false
	}
	defer snap.Close()
	return snap.End() > next
}

// compare finds the partitions whose records are the earliest and the second earliest, -1
// if there is none; how many have shown none, and whether one of these must be waited for.
func (m *merge) compare() (first, second, missing int, must bool) {
	first, second = -1, -1
	for i := range m.heads {
		h := &m.heads[i]
		switch {
		case len(h.rows) == 0:
			missing++
			must = must || h.more
		case first < 0 || h.time < m.heads[first].time:
			first, second = i, first
		case second < 0 || h.time < m.heads[second].time:
			second = i
		}
	}
	return first, second, missing - (len(m.heads) - m.open), must
}

// left is how long a record still waits for partitions that have shown nothing. If it
// doesn't, upTo is the time up to which those after it in its batch don't either.
func (m *merge) left(h *head) (wait time.Duration, upTo int64) {
	per := m.schema.Unit().PerSecond()
	due := m.now() - int64(m.delay/(time.Second/time.Duration(per)))
	switch {
	case m.delay < 0 || h.at <= due:
		return 0, math.MaxInt64
	case h.time <= due:
		return 0, due
	}
	return time.Duration(min(h.time, h.at)-due) * (time.Second / time.Duration(per)), due
}

func (m *merge) now() int64 {
	per := m.schema.Unit().PerSecond()
	return time.Now().UnixNano() / (int64(time.Second) / per)
}

// yield yields records of the first partition: those up to a time that come before the
// second partition's, and at least one.
func (m *merge) yield(first, second int, upTo int64, yield func(Entry, error) bool) bool {
	h := &m.heads[first]
	w := m.schema.Width()
	for {
		e := Entry{ID: ID{first, stream.Seq(schema.Seq(h.rows))}, Time: h.time,
			Record: lease.Lend(h.rows[:w:w]), Late: h.time < m.newest, Next: h.next}
		m.newest = max(m.newest, h.time)
		if !yield(e, nil) {
			return false
		}
		lease.Reclaim(e.Record)
		h.next.Seq++
		if h.rows = h.rows[w:]; len(h.rows) == 0 {
			h.more = h.lag > 0
			h.done <- struct{}{}
			return true
		}
		h.time = schema.Time(h.rows)
		if h.time > upTo || second >= 0 && (h.time > m.heads[second].time ||
			h.time == m.heads[second].time && first > second) {
			return true
		}
	}
}

// feed hands over the batches of a partition. It asks for the next one only when all of
// the last have been yielded, which is when a consumer commits.
func (m *merge) feed(ctx context.Context, i int) {
	send := func(b batch) bool {
		b.partition, b.at = i, m.now()
		select {
		case m.came <- b:
			return true
		case <-ctx.Done():
			return false
		}
	}
	var rows []byte
	for b, err := range m.from[i] {
		x := batch{err: err}
		if err == nil {
			if rows, x.err = b.Rows(rows[:0]); x.err == nil && len(rows) == 0 {
				continue
			}
			x.rows, x.lag, x.next = rows, b.Lag(), b.Next()
			x.next.Seq = b.First() + 1
		}
		if !send(x) {
			return
		}
		select {
		case <-m.heads[i].done:
		case <-ctx.Done():
			return
		}
		if err == nil && x.err != nil {
			break // it can't be read
		}
	}
	send(batch{end: true})
}
