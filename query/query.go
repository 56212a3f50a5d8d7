package query

import (
	"fmt"
	"math"
	"runtime"
	"slices"
	"time"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A Query reads records of a snapshot, built up by its methods, each of which
// returns the same Query. Mistakes are reported when it is run. Running doesn't
// change it: a Query that is no longer built up may be run by any number of
// goroutines, as long as the snapshot is open.
type Query struct {
	v        *stream.Snapshot
	several  []*stream.Snapshot // all of them, where there is more than one
	after    []stream.Seq       // of several: where each begins, as far as it is given
	picked   []picks            // of several: see pick
	place    string             // which of several v is, for errors
	s        *schema.Schema
	pred     Pred
	by       []string
	interval Interval
	session  *session // nil: all day
	nulls    map[string]int64
	present  []string // the fields whose nulls the condition excludes: see valued
	workers  int
	share    int   // records that a further goroutine is worth
	atOnce   int64 // bytes that a shuffle may read in a single round
	top      int
	topBy    int
	groups   int
	limit    int
	last     int
	reverse  bool
	whole    bool // Complete
	history  bool // the answer depends on all records from the first one on
	inPeriod bool // but not on those that are older than the times that the condition allows
	missing  func(*stream.DroppedError)
	joined   bool // it is the right side of a join, whose matches compaction may have removed
	newest   bool // it needs only records that compaction keeps
	err      error

	budget    *Budget
	maxMemory int64
	having    Pred
	join      *Join

	pending *AmendmentOptions // of Amend, until they have become edits
	edits   map[*stream.Snapshot]editList
	watched []stream.Seq // see WatchAmendments
	env     Environment
}

const (
	// shareMin is what one goroutine scans in a few tens of µs: another one isn't
	// worth it for less.
	shareMin = 1 << 17
)

// From begins a query of all records of a snapshot. Records that retention or a
// known loss has taken are passed over: Stats.Missing and OnMissing name them, and
// Complete makes them an error. Damage is always an error.
//
// The records of several snapshots, which must have one schema, are queried as one: those
// of partitions, say. Conditions on seq apply to the numbers of each. Rows, and all that
// replays records (books, positions, an order's life), takes them by ts, of equal times
// the earlier snapshot's first; those of one snapshot stay in their own order. First and
// Last, and with them the open and close of candles, go by number where all records of a
// group are in one snapshot, and by ts otherwise.
func From(snapshots ...*stream.Snapshot) *Query {
	q := &Query{groups: math.MaxInt32, share: shareMin, atOnce: atOnceMax}
	if len(snapshots) == 0 {
		q.fail("no snapshot")
		return q
	}
	q.v = snapshots[0]
	q.s = q.v.Schema()
	q.nulls = q.resolver().Nulls()
	if len(snapshots) > 1 {
		q.several = slices.Clone(snapshots)
	}
	for i, v := range snapshots {
		if !v.Schema().Equal(q.s) {
			q.fail("snapshot %d has other fields than the first: %v, not %v", i, v.Schema(), q.s)
		}
	}
	return q
}

// Where keeps the records for which p holds. Further calls narrow it down more.
func (q *Query) Where(p Pred) *Query {
	if q.pred.n == nil {
		q.pred = p
	} else {
		q.pred = And(q.pred, p)
	}
	return q
}

// Seqs keeps the records numbered from from to to, without to.
func (q *Query) Seqs(from, to stream.Seq) *Query {
	return q.Where(And(Ge("seq", from), Lt("seq", to)))
}

// Times keeps the records with times from from to to, without to, in the
// stream's unit.
func (q *Query) Times(from, to int64) *Query {
	if from >= to {
		return q.Where(In[int64]("ts"))
	}
	return q.Where(Between("ts", from, to-1))
}

// By makes a group of all records that agree in these fields.
func (q *Query) By(fields ...string) *Query {
	q.by = append(q.by, fields...)
	return q
}

// Every makes a group of all records in one interval of time. Intervals begin at
// multiples of d since 1970, those of whole weeks on Mondays. d must be a whole
// number of the stream's units.
func (q *Query) Every(d time.Duration) *Query { return q.EveryInterval(Interval{Length: d}) }

// EveryInterval is Every for months, and for days and weeks of a zone's calendar.
func (q *Query) EveryInterval(i Interval) *Query {
	if err := i.check(schema.Nanosecond); err != nil {
		q.fail("intervals of %v and %d months, from %v on", i.Length, i.Months, i.Offset)
	}
	q.interval = i
	return q
}

// cuts reports whether the query has intervals.
func (q *Query) cuts() bool { return q.interval.Length > 0 || q.interval.Months > 0 }

// Top keeps the n groups in which column agg of the aggregates is largest,
// largest first; of equal ones, those with the lower key. n 0 keeps all, by key.
func (q *Query) Top(n, agg int) *Query {
	if n < 0 || agg < 0 {
		q.fail("the top %d by aggregate %d", n, agg)
	}
	q.top, q.topBy = n, agg
	return q
}

// Workers sets how many goroutines work; 0 is as many as there are processors, or one fewer while
// the process takes synced appends. The result doesn't depend on it.
func (q *Query) Workers(n int) *Query {
	q.workers = n
	return q
}

// MaxGroups limits the groups: more are ErrTooMany. By default only MaxMemory limits them.
func (q *Query) MaxGroups(n int) *Query {
	q.groups = n
	return q
}

// fail notes the first mistake.
func (q *Query) fail(format string, args ...any) {
	if q.err == nil {
		q.err = fmt.Errorf("%w: "+format, append([]any{ErrInvalid}, args...)...)
	}
}

// plan binds a query that reads records.
func (q *Query) plan(aggs []Agg) (*plan, error) {
	if q.err == nil && (q.join != nil || q.having.n != nil) {
		return nil, fmt.Errorf("%w: AsOf and Having apply only to Run", ErrInvalid)
	}
	return q.bind(aggs, false)
}

// bind binds the query and its aggregates to the schema.
func (q *Query) bind(aggs []Agg, spread bool) (*plan, error) {
	if q.err != nil {
		return nil, q.err
	}
	p := &plan{s: q.s, limit: min(q.groups, math.MaxInt32), spread: spread, present: q.present}
	p.binder = newBinder(q.resolver(), q.nulls, q.join)
	var err error
	if p.where, err = q.pred.node().bind(&p.binder, false); err != nil {
		return nil, err
	}
	if q.session != nil {
		in, err := q.session.tree(q.snapshots())
		if err != nil {
			return nil, err
		}
		p.where = combine(opAnd, []*tree{p.where, in})
	}
	for _, name := range q.by {
		c, err := lookupAny(q.s, name, 0)
		if err != nil {
			return nil, err
		}
		if c.mayBePadded() {
			c.kind = q.survey(p.where).usedKind(c)
		}
		p.by, p.keys = append(p.by, c), append(p.keys, c.words(q.s)...)
	}
	if q.cuts() {
		if p.cut, err = newIntervals(q.interval, q.s.Unit()); err != nil {
			return nil, err
		}
	}
	if q.top > 0 && q.topBy >= len(aggs) {
		return nil, fmt.Errorf("%w: there is no aggregate %d to take the top of", ErrInvalid, q.topBy)
	}
	if err = p.bindAggs(aggs, q.having); err == nil && q.join != nil {
		p.join, err = q.bindJoin(p)
	}
	if err == nil && q.top > 0 && p.aggs[q.topBy].id != nil {
		err = syntax.BadAt(0, "%v is an ID, and IDs have no order to take the top by", aggs[q.topBy])
	}
	p.complete()
	p.hasHomes = q.several != nil && p.ordered()
	return p, err
}

// Stats are what a query has read.
type Stats struct {
	Read    int // segments whose values were read
	Skipped int // segments that were not read: ruled out, or answered by their headers and footers
	// Missing are the ranges of the query, after the snapshot's first record, that
	// are no longer there, and why. They include tiered records that the snapshot cannot read.
	Missing []stream.DroppedError
	// Unmatched counts the selected records for which an as-of join found no match.
	Unmatched int64 `json:",omitempty"`
}

func (q *Query) workersFor(parts []part) int {
	return max(1, min(q.workersMax(), len(parts), 1+recordsIn(parts)/q.share))
}

func recordsIn(parts []part) (n int) {
	for i := range parts {
		n += parts[i].Len()
	}
	return n
}

func (q *Query) workersMax() int {
	if q.workers <= 0 {
		return runtime.GOMAXPROCS(0)
	}
	return q.workers
}

// reserveShares returns among how many tables to divide a number of keys, each of so many words, and reserves the
// splitter's buffers. Several tables can take more memory than one, so they are used only if the budget would hold all
// keys with room to grow.
func (q *Query) reserveShares(keys uint64, words int, mem *Budget) int {
	const slotWords, growth = 2, 4
	shares := min(q.workersMax(), 1+int(min(keys/uint64(q.share), keytable.SharesMax-1)))
	buffers := keytable.SplitterBytes(shares, words)
	room := uint64(max(0, mem.Limit()-growth*buffers))
	if shares == 1 || keys > room/uint64(growth*wordSize*(words+slotWords)) {
		return 1
	}
	if err := mem.Reserve(buffers); err != nil {
		return 1 // which needs no buffers
	}
	return shares
}

// seqs returns the range of numbers outside of which the condition can't hold.
func (p *plan) seqs() (from, to uint64) {
	if s, ok := p.where.conjunct(colSeq); ok {
		h := s.hull()
		if h.hi == math.MaxUint64 {
			return h.lo, h.hi
		}
		return h.lo, h.hi + 1
	}
	return 0, math.MaxUint64
}
