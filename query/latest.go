package query

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/stream"
)

// LatestOptions define the key and the order of LatestBy.
type LatestOptions struct {
	// Keys are the fields that form the key. There must be at least one.
	Keys []string
	// ByTime chooses by ts, then by snapshot, then by sequence number.
	ByTime bool
	// Having filters the chosen records, whereas Where filters the candidates.
	Having Pred
	// Fields, if not nil, are all that the caller needs besides seq and ts. The others may be 0.
	Fields []string
	// PartitionKey is the field that routes records to the query's snapshots. If it is one of Keys,
	// the last snapshot that has a key wins, because keys move only to new partitions. Otherwise
	// several snapshots are always ordered as with ByTime.
	PartitionKey string
}

// LatestBy returns the record with the highest sequence number for each key. The result is in the
// order of Rows, and Limit, Last and Reverse apply to it.
//
// A dropped range may hide a key or its newest record. It is ErrIncomplete unless OnMissing is set
// or the filter on seq or ts excludes it. If the filter lists the keys, the scan stops once it has them all,
// and needs no earlier record.
//
// On a compacted stream the result is complete if Keys is the compaction key, the filter uses only those
// fields, and the order is by sequence number. Any other search treats the compacted range as dropped.
func (q *Query) LatestBy(ctx context.Context, o LatestOptions) (*LatestRecords, error) {
	if q.err != nil {
		return nil, q.err
	}
	if len(o.Keys) == 0 {
		return nil, fmt.Errorf("%w: the latest records need a key", ErrInvalid)
	}
	fetch, err := newRecordFetch(q, o)
	if err != nil {
		return nil, err
	}
	_, keys, err := storedNames(q.s, o.Keys)
	if err != nil {
		return nil, err
	}
	if q, err = q.amendedWhole(ctx); err != nil {
		return nil, err
	}
	search := q.withPeriod()
	if !fetch.having.All() { // most keys do not become records
		search.groups = math.MaxInt32
	}
	mem, sources, words := q.memory(), search.split(), search.usedWords(keys)
	l := &latestSearch{fields: words, keys: make([][]uint64, len(words)),
		byTime: o.ByTime || len(sources) > 1 && !slices.Contains(o.Keys, o.PartitionKey)}
	initial := []uint64{0, noSnapshot}
	if l.byTime {
		l.fields, initial = append(l.fields, "ts"), append(initial, 0)
	}
	l.table = keytable.New(len(words), initial, mem)
	r := &LatestRecords{s: q.s, Positions: make([]stream.Position, len(sources))}
	for i, source := range slices.Backward(sources) {
		end, err := l.scan(ctx, source, uint64(i))
		if err != nil {
			return nil, err
		}
		r.Positions[i] = source.v.Position(min(source.v.End(), end))
	}
	if err := r.load(ctx, sources, l.table, fetch, mem); err != nil {
		return nil, err
	}
	if err := r.arrange(q, mem); err != nil {
		return nil, err
	}
	if r.Len() > q.groups {
		return nil, fmt.Errorf("%w: more than %d keys", ErrTooMany, q.groups)
	}
	return r, nil
}

// usedWords returns the names of the words of keys, without those that are 0 in all records of the query.
func (q *Query) usedWords(keys []column) (names []string) {
	var read survey
	if slices.ContainsFunc(keys, column.mayBePadded) {
		if p, err := q.recordPlan(); err == nil { // the scan reports an error
			read = q.survey(p.where)
		}
	}
	for _, c := range keys {
		c.kind = read.usedKind(c)
		for _, word := range c.words(q.s) {
			names = append(names, word.name)
		}
	}
	return names
}

// split returns one query per snapshot, without Limit, Last and Reverse.
func (q *Query) split() []*Query {
	all := *q
	all.limit, all.last, all.reverse = 0, 0, false
	if q.several == nil {
		return []*Query{&all}
	}
	sources := make([]*Query, len(q.several))
	for i := range sources {
		sources[i] = all.of(i)
	}
	return sources
}

// The words of a key's value in latestSearch.table.
const (
	latestSeq = iota
	latestSnapshot
	latestTime // only with byTime

	noSnapshot = math.MaxUint64
)

// A latestSearch reads the key columns backwards, so that a key's first occurrence usually wins.
type latestSearch struct {
	fields []string
	byTime bool
	table  *keytable.Table
	keys   [][]uint64
	ids    [rowsWindow]uint32
	seen   seenKeys

	possible []uint64 // scratch
}

// scan searches one snapshot, and returns the end of the query's range.
func (l *latestSearch) scan(ctx context.Context, q *Query, snapshot uint64) (stream.Seq, error) {
	s, err := q.rowScan(ctx, l.fields)
	if err != nil {
		return 0, err
	}
	defer s.w.finish()
	from, to := s.p.seqs()
	if s.p.where == never {
		return 0, nil // no record was considered, so a reader must not skip any
	}
	q.newest = l.unaffected(s)
	possible := l.possibleKeys(s)
	if l.table.Len() == possible {
		return stream.Seq(to), nil
	}
	readable, gaps := q.readableParts(from, to, s.p.where)
	if possible < 0 { // every gap counts, so the query need not read before it fails
		if err := q.missAll(gaps, from, to); err != nil {
			return 0, err
		}
	}
	w := &walk{parts: readable, reverse: true, window: rowsWindow, stretch: true, cols: s.out.ids, missing: q.miss}
	if len(l.keys) == 1 {
		w.needless = func() bool { return l.knowsAllKeys(&s.w.cursor, s.out.ids[0]) }
	}
	if possible < 0 {
		w.threads = q.preselector()
	}
	failed := s.w.each(w, func(sel []uint32, n int) { l.take(s, sel, n) }, func() bool {
		if err = l.add(&s.out, snapshot); err == nil && l.table.Len() > q.groups {
			err = fmt.Errorf("%w: more than %d keys", ErrTooMany, q.groups)
		}
		return err == nil && l.table.Len() != possible
	})
	if err = errors.Join(failed, err); err == nil && q.newest && l.table.Len() != possible {
		err = l.scanBase(ctx, s, from, snapshot)
	}
	if err != nil || possible < 0 {
		return stream.Seq(to), err
	}
	if l.table.Len() == possible {
		from = l.oldestChosen(snapshot)
	}
	return stream.Seq(to), q.missAll(gaps, from, to)
}

// oldestChosen returns the lowest sequence number among the records that the search has chosen from a snapshot.
func (l *latestSearch) oldestChosen(snapshot uint64) uint64 {
	oldest := uint64(math.MaxUint64)
	for id := range uint32(l.table.Len()) {
		if v := l.table.Value(id); v[latestSnapshot] == snapshot {
			oldest = min(oldest, v[latestSeq])
		}
	}
	return oldest
}

// readableParts returns the parts of [from, to) in which where may hold, and the gaps between them.
func (q *Query) readableParts(from, to uint64, where *tree) (readable []part, gaps []*stream.DroppedError) {
	if q.newest { // scanBase reads the rest
		from = max(from, uint64(q.v.Horizon()))
	}
	for _, pt := range q.editedParts(max(from, uint64(q.v.Oldest())), to, where) {
		if d, ok := errors.AsType[*stream.DroppedError](pt.err); ok {
			gaps = append(gaps, d)
		} else {
			readable = append(readable, pt)
		}
	}
	return readable, gaps
}

// missAll reports all dropped ranges within [from, to). gaps are those of readableParts.
func (q *Query) missAll(gaps []*stream.DroppedError, from, to uint64) error {
	if err := q.begin(from, to); err != nil {
		return err
	}
	for _, d := range gaps {
		if uint64(d.To) <= from {
			continue
		}
		if err := q.miss(d); err != nil {
			return err
		}
	}
	return nil
}

// possibleKeys returns the number of keys that the filter lists, or −1 if the scan cannot stop early.
func (l *latestSearch) possibleKeys(s *rowScan) int {
	total := uint64(1)
	for _, id := range s.out.ids {
		values, ok := s.p.where.conjunct(id)
		n := uint64(0)
		for _, r := range values {
			n = min(n+min(r.hi-r.lo, math.MaxInt32)+1, math.MaxInt32)
		}
		if total *= n; !ok || l.byTime || total >= math.MaxInt32 {
			return -1
		}
	}
	return int(total)
}

// knowsAllKeys reports whether the search has a newer record for every key within the bounds of the cursor's part. The
// codes of symbols are consecutive, so that usually holds after the last few parts.
func (l *latestSearch) knowsAllKeys(c *cursor, col int) bool {
	const recordsPerKey = 8 // with fewer, the part is read as quickly
	if l.table.Len() == 0 {
		return false
	}
	bounds, known := c.known(col)
	most := min(l.table.Len(), c.part.Len()/recordsPerKey)
	if !known || !c.part.sealed || bounds.hi-bounds.lo >= uint64(most) {
		return false
	}
	keys, signed := sized(&l.possible, int(bounds.hi-bounds.lo)+1), c.b.col(col).kind.Signed()
	for i := range keys {
		keys[i] = order(bounds.lo+uint64(i), signed)
	}
	for batch := range slices.Chunk(keys, len(l.ids)) {
		l.keys[0] = batch
		l.table.Lookup(l.keys, l.ids[:len(batch)])
		for _, id := range l.ids[:len(batch)] {
			if id == keytable.Absent {
				return false
			}
			if l.byTime && int64(l.table.Value(id)[latestTime]) < c.part.h.MaxTime {
				return false
			}
		}
	}
	return true
}

// take copies the selected records of the scan's window, except some that cannot win.
func (l *latestSearch) take(s *rowScan, sel []uint32, n int) {
	if len(l.fields) == 1 && l.seen.useful() {
		fresh := l.seen.filter(s.w.b.packed(s.out.ids[0], sel))
		for i := 0; sel != nil && i < len(fresh); i++ {
			fresh[i] = sel[fresh[i]]
		}
		sel, n = fresh, len(fresh)
	}
	if s.out.n = 0; n > 0 {
		s.take(sel, n)
	}
}

// add considers records that precede all those seen so far.
func (l *latestSearch) add(rows *Rows, snapshot uint64) error {
	if rows.n == 0 {
		return nil
	}
	for c := range l.keys {
		l.keys[c] = rows.keyWords(c)
	}
	ids, known := l.ids[:rows.n], l.table.Len()
	if err := l.table.Insert(l.keys, ids); err != nil {
		return err
	}
	values, stride := l.table.Rows()[len(l.keys):], l.table.Stride()
	switch {
	case l.byTime:
		times := rows.Bits(len(l.keys))
		for i, id := range slices.Backward(ids) {
			v := (*[3]uint64)(values[int(id)*stride:])
			if times[i] > int64(v[latestTime]) || v[latestSnapshot] == noSnapshot {
				v[latestSeq], v[latestSnapshot], v[latestTime] = uint64(rows.Seq(i)), snapshot, uint64(times[i])
			}
		}
	case l.table.Len() > known:
		for i, id := range ids {
			if int(id) >= known {
				v := values[int(id)*stride:]
				v[latestSeq], v[latestSnapshot] = uint64(rows.Seq(i)), snapshot
			}
		}
	}
	return nil
}
