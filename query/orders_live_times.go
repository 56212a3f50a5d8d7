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

// Orders merges its partitions and streams by time, and keeps the stored order of each. So a record that is older than
// one before it waits for that one, which may be of any order. The turn of a record is the time at which it is applied:
//
//	the records are                          their turn is
//	of one plain stream                      noTurn, because their numbers order them
//	executions that Orders sorts by time     their own time
//	of a set, or of two streams              the latest time up to them in their partition

const noTurn = math.MinInt64

// merges reports whether a replay merges several partitions or streams by time, so that a record may wait for another.
func (l *LiveOrders) merges() bool {
	isOneLog := len(l.streams) == 1 && len(l.streams[ofOrders].partitions) == 1
	return !isOneLog && !l.rules.isUnordered
}

// bindEvents finds the records that take part in the merge. The partitions of a set are merged with all their records.
func (s *liveSource) bindEvents() (err error) {
	s.isEvent = And()
	if s.orderSource == s.run.fills && len(s.partitions) == 1 {
		var named []Pred
		for _, n := range s.names {
			named = append(named, Not(isEmpty(n.Member)))
		}
		s.isEvent = Or(named...)
	}
	if s.amends && len(s.partitions) == 1 {
		isPlain, err := ParseWhere(s.q.s, fmt.Sprintf("%s & %d == 0", s.members[ofFlags].Name, amendmentBits))
		if err != nil {
			return err
		}
		s.isEvent = And(s.isEvent, isPlain)
	}
	s.eventTest, err = s.q.filter(s.isEvent)
	return err
}

// dependsOnOthers reports whether records of other orders decide the order of a group's records in several partitions.
// Orders then has no single answer, because a replay of only some records merges them in another way.
func (l *LiveOrders) dependsOnOthers(g *orderGroup) bool {
	for source, s := range l.streams {
		records := g.records[source]
		hasWaited := func(r linkedRecord) bool { return r.turn > schema.Time(r.row) }
		if len(s.partitions) == 1 || !slices.ContainsFunc(records, hasWaited) {
			continue
		}
		alone, latest := slices.Clone(records), slices.Repeat([]int64{noTurn}, len(s.partitions))
		for i, record := range alone {
			latest[record.partition] = max(latest[record.partition], schema.Time(record.row))
			alone[i].turn = latest[record.partition]
		}
		if !slices.IsSortedFunc(alone, linkedRecord.compare) {
			return true
		}
	}
	return false
}

// A turnFinder has the records of some events, which may be fewer or more, in the same order.
type turnFinder []linkedRecord

// of returns the turn of the next event, or of the last one again.
func (f *turnFinder) of(e *orders.Event) int64 {
	for (*f)[0].place() != e.Place {
		*f = (*f)[1:]
	}
	return max((*f)[0].turn, e.TS)
}

// timeNew returns the turn of a new record.
func (l *LiveOrders) timeNew(source, partition int, row []byte) int64 {
	s, ts := l.streams[source], schema.Time(row)
	if !l.merges() {
		return l.ownTurn(ts)
	}
	p := &s.partitions[partition]
	if s.eventTest.Match(row) {
		p.latest = max(p.latest, ts)
	}
	return p.latest
}

// ownTurn returns the turn of a record that waits for no other.
func (l *LiveOrders) ownTurn(ts int64) int64 {
	if l.rules.isUnordered {
		return ts
	}
	return noTurn
}

// readTimes finds the latest time of each partition.
func (l *LiveOrders) readTimes(ctx context.Context, h *liveHistory) error {
	queries, err := h.queries()
	if err != nil {
		return err
	}
	if l.rules.IsReports {
		if err := l.readSettledTimes(ctx, queries[ofOrders]); err != nil {
			return err
		}
	}
	if !l.merges() {
		return nil
	}
	for source, s := range l.streams {
		for i, v := range queries[source].snapshots() {
			p, last := &s.partitions[i], int64(math.MinInt64)
			err := s.events(v, 0, p.next).Reverse().Limit(1).eachRows(ctx, []string{"ts"}, func(rows *Rows) error {
				last = rows.Bits(0)[0]
				return nil
			})
			if err != nil {
				return err
			}
			if p.latest, err = s.latestBefore(ctx, v, p.next, last); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *liveSource) events(v *stream.Snapshot, from, to stream.Seq) *Query {
	return From(v).Seqs(from, to).Where(s.isEvent).OnMissing(func(*stream.DroppedError) {})
}

// latestBefore returns the latest time of an event before a record, but at least some time. The headers of the older
// segments show that they have no later one.
func (s *liveSource) latestBefore(ctx context.Context, v *stream.Snapshot, end stream.Seq, least int64) (int64, error) {
	result, err := s.events(v, 0, end).Where(Gt("ts", least)).Run(ctx, Max("ts"))
	if err != nil || result.Len() == 0 || result.At(0, 0).IsNull() {
		return least, err
	}
	latest, _ := result.At(0, 0).Int64()
	return latest, nil
}

// place sorts the result of liveHistory.records, and gives each record its turn in a replay and its original sequence
// number.
func (l *LiveOrders) place(ctx context.Context, h *liveHistory, source int, records []linkedRecord) error {
	// stretchMax is about the number of records whose times take as long to read as a search by time takes.
	const stretchMax = 1 << 16
	slices.SortFunc(records, linkedRecord.compare)
	for rest := records; len(rest) > 0 && l.merges(); {
		first, n := rest[0], 1
		for n < len(rest) && rest[n].partition == first.partition && rest[n].seq()-rest[n-1].seq() < stretchMax {
			n++
		}
		if err := l.streams[source].timeStretch(ctx, h.all[source].snapshots()[first.partition], rest[:n]); err != nil {
			return err
		}
		rest = rest[n:]
	}
	for i, record := range records {
		if !l.merges() {
			records[i].turn = l.ownTurn(schema.Time(record.row))
		}
		schema.PutSeq(record.row, l.base.part(source, record.partition).original(uint64(record.seq())))
	}
	return nil
}

// timeStretch finds the turns of some records of one partition, which ascend.
func (s *liveSource) timeStretch(ctx context.Context, v *stream.Snapshot, records []linkedRecord) error {
	from, to := records[0].seq(), records[len(records)-1].seq()+1
	earliest := int64(math.MaxInt64)
	for _, record := range records {
		earliest = min(earliest, schema.Time(record.row))
	}
	latest, err := s.latestBefore(ctx, v, from, earliest)
	if err != nil {
		return err
	}
	passBefore := func(seq stream.Seq) {
		for ; len(records) > 0 && records[0].seq() < seq; records = records[1:] {
			records[0].turn = latest
		}
	}
	err = s.events(v, from, to).eachRows(ctx, []string{"ts"}, func(rows *Rows) error {
		for i, ts := range rows.Bits(0) {
			passBefore(rows.Seq(i))
			latest = max(latest, ts)
		}
		return nil
	})
	passBefore(to)
	return err
}
