package query

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"iter"
	"math/bits"
	"slices"

	"example.com/ledger/internal/format/index"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const amendmentBits = shapes.FlagBust | shapes.FlagCorrect

// amendmentFlags returns the field flags if it is wide enough for amendmentBits.
func amendmentFlags(s *schema.Schema) (field int, ok bool) {
	field, ok = s.Index("flags")
	return field, ok && s.Field(field).Kind.Size() > 1
}

// HasAmendments reports whether a record with shapes.FlagBust or shapes.FlagCorrect in its field
// flags may concern the query's records. Without Amend, Run and Rows take such records as they are stored.
// It reads only that field, and only in segments whose bounds allow these bits.
func (q *Query) HasAmendments(ctx context.Context) (bool, error) {
	p, err := q.searchPlan()
	if err != nil {
		return false, err
	}
	if _, ok := amendmentFlags(q.s); !ok {
		return false, nil
	}
	from, to := p.seqs()
	for _, v := range q.snapshots() {
		found, err := anyFlagged(ctx, q.s, q.flaggedParts(v, p.where, q.firstAmendment(from), to), nil)
		if found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// searchPlan is recordPlan for a search that a condition only narrows. It leaves out one that names joined fields.
func (q *Query) searchPlan() (*plan, error) {
	p, err := q.recordPlan()
	if err != nil && q.err == nil && q.join != nil {
		return From(q.snapshots()...).recordPlan()
	}
	return p, err
}

// ignoreGap is for the walks that precede a query, which reports the gaps itself.
func ignoreGap(*stream.DroppedError) error { return nil }

// eachWindow calls visit for each window of a walk that has records for which where holds, with the result of pick.
func eachWindow(ctx context.Context, s *schema.Schema, where *tree, way walk,
	visit func(b *block, sel []uint32, n int) error) error {
	if len(way.parts) == 0 {
		return nil
	}
	w := workerPool.Get().(*worker)
	defer w.finish()
	w.cursor.reset(ctx, s, where)
	way.window, way.stretch, way.ahead, way.missing = 4096, true, true, ignoreGap
	var failed error
	err := w.each(&way, func(sel []uint32, n int) { failed = visit(w.b, sel, n) }, func() bool { return failed == nil })
	return cmp.Or(err, failed)
}

// firstAmendment returns the lowest sequence number of an amendment to a trade numbered from or
// higher. In another snapshot, and in executions, it can have any number.
func (q *Query) firstAmendment(from uint64) uint64 {
	if len(q.several) > 1 || q.holdsExecutions() {
		return 0
	}
	return from
}

// eachFlagged visits the amendments in [from, to), from the first segment that may follow a trade
// for which where holds. That trade can be in another snapshot. row is a position in the block's segment.
func (a *amender) eachFlagged(ctx context.Context, v *stream.Snapshot, where *tree, from, to uint64,
	visit func(b *block, row int) error) error {
	list := slices.Collect(a.q.flaggedParts(v, where, from, to))
	return eachFlaggedIn(ctx, v.Schema(), list, a.q.following(a.amongAmendments()), visit)
}

// flaggedParts yields the parts that eachFlagged has to read.
func (q *Query) flaggedParts(v *stream.Snapshot, where *tree, from, to uint64) iter.Seq[part] {
	flags, _ := amendmentFlags(v.Schema())
	return func(yield func(part) bool) {
		start := to
		for p := range outline(v, startByTime(v, max(from, uint64(v.Oldest())), to, where), to) {
			if p.err != nil && !yield(p) {
				return
			}
			if p.err == nil && q.mayFollow(v.Schema(), &p, where) {
				start = uint64(p.First)
				break
			}
		}
		for lo, hi := range v.FlaggedRanges(start, to, flags, amendmentBits) {
			for p := range outline(v, lo, hi) {
				wanted := p.err != nil || p.Len() > 0 && !index.LacksBits(p.Part, flags, amendmentBits)
				if wanted && !yield(p) {
					return
				}
			}
		}
	}
}

// outline is parts for a caller that may stop early.
func outline(v *stream.Snapshot, from, to uint64) iter.Seq[part] {
	return func(yield func(part) bool) {
		for p, err := range v.Outline(stream.Seq(from), stream.Seq(to)) {
			next := part{err: within(err, from, to)}
			if err == nil {
				next = partOf(p)
			}
			if !yield(next) {
				return
			}
		}
	}
}

// mayFollow reports whether a record of p may follow a trade for which where holds.
func (q *Query) mayFollow(s *schema.Schema, p *part, where *tree) bool {
	return never != where.under(func(id int) (span, bool) {
		if id != colTime && (id != colSeq || len(q.several) > 1 || q.holdsExecutions()) {
			return span{}, false
		}
		bounds, ok := p.bounds(id, columnAt(s, id).kind)
		return span{0, bounds.hi}, ok
	})
}

// anyFlagged reports whether one of the parts has an amendment. Its bounds usually show that without a read.
// unread, which may be nil, selects parts of which only the bounds count.
func anyFlagged(ctx context.Context, s *schema.Schema, flagged iter.Seq[part], unread func(part) bool) (bool, error) {
	var list []part
	for p := range flagged {
		if p.provesAmendment(s) {
			return true, nil
		}
		if unread == nil || !unread(p) {
			list = append(list, p)
		}
	}
	found := errors.New("found")
	err := eachFlaggedIn(ctx, s, list, nil, func(*block, int) error { return found })
	if errors.Is(err, found) {
		return true, nil
	}
	return false, err
}

func (p *part) provesAmendment(s *schema.Schema) bool {
	flags, _ := amendmentFlags(s)
	_, highest, ok := p.Bounds(flags)
	return ok && p.whole() && highest&amendmentBits != 0
}

// eachFlaggedIn visits the amendments in a list of parts. threads may be nil.
func eachFlaggedIn(ctx context.Context, s *schema.Schema, list []part, threads *preselector,
	visit func(b *block, row int) error) error {
	flags, _ := amendmentFlags(s)
	kind := s.Field(flags).Kind
	lower := set{{order(0, kind.Signed()), order(shapes.FlagCorrect-1, kind.Signed())}}
	higher := leaf(flags, kind, lower.not(domain(kind)))
	way := walk{parts: list, cols: []int{flags}, threads: threads}
	return eachWindow(ctx, s, higher, way, func(b *block, sel []uint32, n int) error {
		// In some streams most records have a higher flag, so neighbours are ruled out together.
		const together = 64
		values := b.values(flags)
		for from := 0; from < n; from += together {
			to := min(n, from+together)
			first, end := selectedAt(sel, from), selectedAt(sel, to-1)+1
			dense := kind.Size() == 4 && end-first <= 8*together
			if dense && unionOf(words[uint32](values)[first:end])&amendmentBits == 0 {
				continue
			}
			for k := from; k < to; k++ {
				i := selectedAt(sel, k)
				if bitsAt(values, i)&amendmentBits == 0 {
					continue
				}
				if err := visit(b, b.lo+i); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

func unionOf(v []uint32) (union uint32) {
	for ; len(v) >= 8; v = v[8:] {
		union |= v[0] | v[1] | v[2] | v[3] | v[4] | v[5] | v[6] | v[7]
	}
	for _, x := range v {
		union |= x
	}
	return union
}

// search finds the amended ids, and then all records with these ids.
func (a *amender) search(ctx context.Context) error {
	var ids []tradeKey
	for i, v := range a.q.snapshots() {
		from, reader := max(a.q.firstAmendment(a.from), uint64(a.opening.end(i))), &fieldReader{fields: a.identity}
		err := a.eachFlagged(ctx, v, a.filter.t, from, a.end(i), func(b *block, row int) error {
			key, err := reader.key(b, row)
			if _, known := a.groups[tradeKey(key)]; err != nil || known || a.excludes(key) {
				return err
			}
			id := tradeKey(key)
			a.groups[id], ids = len(ids), append(ids, id)
			return a.q.budget.Reserve(amendedBytes + int64(len(id)))
		})
		if err != nil {
			return err
		}
	}
	if len(ids) == 0 {
		return nil
	}
	a.histories = make([][]tradeRecord, len(ids))
	sieve := newIDSieve(ids, wordCount(a.trade.Kind))
	for i := range a.q.snapshots() {
		if err := a.findRecords(ctx, i, sieve); err != nil {
			return err
		}
	}
	return nil
}

// amendedBytes estimates the memory for an amended id, and for each of its records besides the
// record itself: entries in maps and lists, and a value in the condition that excludes it.
const amendedBytes = 256

// excludes reports whether the condition rules out every version of a trade.
func (a *amender) excludes(key []byte) bool {
	return never == a.filter.t.under(func(id int) (span, bool) {
		i := slices.Index(a.identity, id)
		if i < 0 {
			return span{}, false
		}
		v := order(binary.LittleEndian.Uint64(key[wordSize*i:]), a.q.s.Field(id).Kind.Signed())
		return span{v, v}, true
	})
}

func (a *amender) recordReader() *fieldReader {
	return &fieldReader{fields: append([]int{colTime}, a.needed...)}
}

func (a *amender) findRecords(ctx context.Context, snapshot int, sieve *idSieve) error {
	keys, records := &fieldReader{fields: a.identity}, a.recordReader()
	rec := make([]byte, a.q.s.Width())
	return a.eachCandidate(ctx, snapshot, sieve, func(b *block, row int) error {
		key, err := keys.key(b, row)
		group, ok := a.groups[tradeKey(key)]
		if err != nil || !ok {
			return err
		}
		if err := records.record(rec, b, row); err != nil {
			return err
		}
		return a.keep(group, tradeRecord{rec: rec, stream: snapshot, seq: stream.Seq(b.g.SeqAt(row))})
	})
}

// eachCandidate visits the records whose id passes the sieve. row is a position in the block's segment.
func (a *amender) eachCandidate(ctx context.Context, snapshot int, sieve *idSieve,
	visit func(b *block, row int) error) error {
	v := a.q.snapshots()[snapshot]
	words := a.q.columnsOf(a.trade)[:sieve.words]
	list := slices.DeleteFunc(parts(nil, v, uint64(v.Oldest()), a.end(snapshot)), func(p part) bool {
		lo, hi, ok := p.Bounds(words[0])
		return ok && !sieve.overlaps(uint64(lo), uint64(hi))
	})
	var folded []uint64
	return eachWindow(ctx, a.q.s, always, walk{parts: list, cols: words}, func(b *block, _ []uint32, _ int) error {
		ids := b.values64(words[0])
		if len(words) > 1 {
			folded = append(folded[:0], ids...)
			ids = folded
		}
		for _, word := range words[1:] {
			for i, value := range b.values64(word) {
				ids[i] = foldWord(ids[i], value)
			}
		}
		for i := sieve.next(ids, 0); i < len(ids); i = sieve.next(ids, i+1) {
			if err := visit(b, b.lo+i); err != nil {
				return err
			}
		}
		return nil
	})
}

// keep adds a copy of a record to the history of its id.
func (a *amender) keep(group int, r tradeRecord) error {
	history := a.histories[group]
	r.flags, r.arrival = storedBits(a.q.s, r.rec, a.flags)&amendmentBits, schema.Time(r.rec)
	n := len(history)
	if n > 0 && history[n-1].stream == r.stream {
		r.arrival = max(r.arrival, history[n-1].arrival)
	}
	// In a stream without ids every trade has the id 0. Two in a row show that it is ambiguous.
	if n > 1 && history[n-2].stream == r.stream && r.flags|history[n-1].flags|history[n-2].flags == 0 &&
		a.lacksID(&r) {
		return nil
	}
	r.rec = slices.Clone(r.rec)
	a.histories[group] = append(history, r)
	return a.q.budget.Reserve(amendedBytes + int64(len(r.rec)))
}

// An idSieve rejects most ids that are not in a list. It tests the words of a wide id folded into one, because
// each alone may be the same in all ids.
type idSieve struct {
	sorted []uint64 // the first words
	words  int      // that are folded; the others are padding in all listed ids
	bits   []uint64 // indexed by a hash
	shift  int
}

// newIDSieve returns a sieve of the ids that the keys begin with, which have a number of words.
func newIDSieve(keys []tradeKey, words int) *idSieve {
	for words > 1 && !slices.ContainsFunc(keys, func(k tradeKey) bool { return k.word(words-1) != 0 }) {
		words--
	}
	log := max(10, bits.Len(uint(len(keys)))+1)
	s := &idSieve{words: words, bits: make([]uint64, 1<<log), shift: 64 - 6 - log}
	for _, key := range keys {
		id := key.word(0)
		s.sorted = append(s.sorted, id)
		for i := 1; i < words; i++ {
			id = foldWord(id, key.word(i))
		}
		h := id * idMultiplier >> s.shift
		s.bits[h/64] |= 1 << (h % 64)
	}
	slices.Sort(s.sorted)
	return s
}

func foldWord(folded, word uint64) uint64 { return bits.RotateLeft64(folded*idMultiplier, 32) ^ word }

// overlaps reports whether an id may be within a segment's bounds. Signed bounds can wrap around.
func (s *idSieve) overlaps(lo, hi uint64) bool {
	i, _ := slices.BinarySearch(s.sorted, lo)
	return lo > hi || i < len(s.sorted) && s.sorted[i] <= hi
}

// next returns the first index from i on whose id may be in the list, or len(ids).
func (s *idSieve) next(ids []uint64, i int) int {
	for table, shift := s.bits, s.shift&63; i < len(ids); i++ {
		if h := ids[i] * idMultiplier >> shift; table[h/64]>>(h%64)&1 != 0 {
			break
		}
	}
	return i
}
