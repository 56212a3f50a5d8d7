package query

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/stream"
)

// A Join pairs each record with the last record of another stream at or before its time. Of equal
// times, the later record is the last. Without a match, the other stream's fields are null.
type Join struct {
	// Name prefixes the other stream's fields: "q" for q.bid.
	Name string
	// Right selects the other stream's records. If a gap could hide the correct match of a selected
	// record, the error is ErrIncomplete, unless Right has OnMissing. Null("bid", 0) on Right has the same
	// effect as Null("q.bid", 0) on the left query.
	Right *Query
	// On lists the fields that must be equal: "sym", or "sym=instrument" if the names differ.
	// A null matches nothing. Sides, kinds and statuses that a stream states match by their words.
	On []string
	// Texts and RightTexts let dictionary fields match by their strings. Without them codes are compared.
	Texts, RightTexts Dictionary
	// Offset is added to a record's time before the search. A positive one gives a markout.
	Offset time.Duration
	// Tolerance, if not nil, is how much older than that time a match may be.
	Tolerance *time.Duration
}

// AsOf joins another stream for Run. Parse text that uses its fields with a Scope. Busts and
// corrections in either stream count as stored, unless its query has Amend. HasAmendments reports them.
//
// While both streams are in time order, the join keeps one record per key. Otherwise it keeps the
// needed fields of all right records, within the memory budget.
func (q *Query) AsOf(j Join) *Query {
	toks, err := syntax.Lex(j.Name)
	switch {
	case q.join != nil:
		q.fail("a query has at most one as-of join")
	case err != nil || toks[0].Kind != syntax.Word || toks[0].Text != j.Name || strings.Contains(j.Name, "."):
		q.fail("%s cannot name a joined stream: use a word such as q", strconv.Quote(j.Name))
	case j.Right == nil || j.Right.reverse || j.Right.limit > 0 || j.Right.last > 0:
		q.fail("an as-of join needs a right query without Reverse, Limit and Last")
	case j.Tolerance != nil && *j.Tolerance < 0:
		q.fail("a tolerance of %v", *j.Tolerance)
	default:
		q.join, q.err = &j, cmp.Or(q.err, j.Right.err)
	}
	return q
}

// A joinKey is one pair of fields that must be equal.
type joinKey struct {
	left  int
	codes translation // from right to left
	mixed bool        // one is signed and one is not, so equal bits can be different values
	null  *int64      // the left value that matches nothing

	// The class of each value, if the streams' sides, kinds or statuses are matched by what they mean.
	leftWords, rightWords wordCodes
}

// wordCodes has 1 plus the standard code of each stored value that has a word.
type wordCodes map[uint64]uint64

// of sets dst to the code of each value, and to 0 for one without a word.
func (c wordCodes) of(dst, values []uint64) []uint64 {
	for i, v := range values {
		dst[i] = c[v]
	}
	return dst
}

// hasKeyOfWords reports whether different stored values can be one key. A shuffle would separate them.
func (p *plan) hasKeyOfWords() bool {
	return slices.ContainsFunc(p.join.keys, func(k joinKey) bool { return k.leftWords != nil })
}

// A joinPlan is a Join bound to both schemas. Times are compared in the finer of their units.
type joinPlan struct {
	right           Query
	keys            []joinKey
	idPairs         []joinedID
	fields          []string // to read: ts, the keys, then the values
	leftBy, rightBy int64    // factors to the common unit
	offset          int64
	tolerance       uint64
	gaps            []stream.DroppedError
	settled         bool  // all records were read once, and a new gap would change the matches
	strict          bool  // gaps are errors
	leftIDs         int   // that fitIDs has listed, with repetitions
	listed          int64 // an estimate of the right records if fitIDs has narrowed them, and otherwise 0

	dropped *droppedMatches // nil if retention has dropped no right record, or if gaps are accepted
	index   *joinIndex      // nil while the streams are merged
}

func (j *joinPlan) values() int { return len(j.fields) - 1 - len(j.keys) }

func (q *Query) bindJoin(p *plan) (*joinPlan, error) {
	j := &joinPlan{right: *q.join.Right, fields: []string{"ts"}, strict: q.join.Right.missing == nil}
	for name, stored := range q.nulls {
		if field, joined := strings.CutPrefix(name, q.join.Name+"."); joined {
			j.right.Null(field, stored)
		}
	}
	lo, hi, errLeft := timesOf(q.snapshots())
	first, last, err := timesOf(j.right.snapshots())
	if err = cmp.Or(errLeft, err); err != nil {
		return nil, err
	}
	for _, pair := range q.join.On {
		if err := j.bindKey(q, pair, lo > hi || first > last); err != nil {
			return nil, err
		}
	}
	if err := j.narrowKeys(q.s, p.where); err != nil {
		return nil, err
	}
	j.fields = append(j.fields, p.binder.joined...)
	per := max(q.s.Unit().PerSecond(), j.right.s.Unit().PerSecond())
	tick := time.Second / time.Duration(per)
	j.leftBy, j.rightBy = per/q.s.Unit().PerSecond(), per/j.right.s.Unit().PerSecond()
	if j.offset, j.tolerance = int64(q.join.Offset/tick), math.MaxUint64; q.join.Offset%tick != 0 {
		return nil, syntax.BadAt(0, "the as-of offset %v is finer than the times of both streams", q.join.Offset)
	}
	if lo <= hi && (!convertible(lo, j.leftBy, j.offset) || !convertible(hi, j.leftBy, j.offset)) ||
		first <= last && !convertible(first, j.rightBy, 0) {
		return nil, syntax.BadAt(0, "the joined times do not fit 64 bits in steps of %v", tick)
	}
	if times, ok := p.where.conjunct(colTime); ok {
		lo, hi = max(lo, int64(order(times.hull().lo, true))), min(hi, int64(order(times.hull().hi, true)))
	}
	j.right.Where(Le("ts", floorDiv(timemath.MulAdd(hi, j.leftBy, j.offset), j.rightBy)))
	if q.join.Tolerance != nil {
		j.tolerance = uint64(*q.join.Tolerance / tick)
		earliest := timemath.MulAdd(lo, j.leftBy, j.offset)
		j.right.Where(Ge("ts", timemath.MulAdd(earliest, 1, -int64(j.tolerance))/j.rightBy))
	}
	j.noteDropped()
	return j, j.right.bindOnce()
}

func convertible(ts, by, offset int64) bool { return timemath.MulAdd(ts, by, offset) == ts*by+offset }

// bindKey adds a pair of fields. An empty stream has no strings yet, and matches any field.
func (j *joinPlan) bindKey(q *Query, pair string, empty bool) error {
	name, other, _ := strings.Cut(pair, "=")
	left, err := lookupAny(q.s, strings.TrimSpace(name), 0)
	if err != nil {
		return err
	}
	other = strings.TrimPrefix(strings.TrimSpace(cmp.Or(other, name)), q.join.Name+".")
	right, err := lookupAny(j.right.s, other, 0)
	if err != nil {
		return fmt.Errorf("%w, in the joined stream", err)
	}
	if err := checkSameKind(left, right, 0); err != nil {
		return err
	}
	if left.scale != right.scale || left.unit+right.unit != 0 && q.s.Unit() != j.right.s.Unit() {
		return syntax.BadAt(0, "%s cannot be matched with %s: their decimals or units differ", left.name, right.name)
	}
	words := right.words(j.right.s)
	for i, key := range j.keys {
		if key.left == left.id && j.fields[1+i] == words[0].name {
			return syntax.BadAt(0, "%s is matched twice", left.name)
		}
	}
	ours, _ := q.withNames(q.join.Texts).resolver().CodesOf(left.name)
	theirs, _ := j.right.withNames(q.join.RightTexts).resolver().CodesOf(right.name)
	if left.kind.IsID() {
		if err := checkSameWords(&ours, &theirs, 0); err != nil {
			return err
		}
		j.right.Where(Ne(right.name, ""))
		j.idPairs = append(j.idPairs, joinedID{left: left, right: right, key: len(j.keys)})
		for i, word := range words {
			j.keys, j.fields = append(j.keys, joinKey{left: left.id + i}), append(j.fields, word.name)
		}
		return nil
	}
	key := joinKey{left: left.id, mixed: left.kind.Signed() != right.kind.Signed()}
	if null, ok := q.nulls[left.name]; ok {
		key.null = &null
	}
	if _, ok := j.right.nulls[right.name]; ok {
		j.right.Where(j.right.notNull(right.name))
	}
	if ours.NeedsWords(&theirs) && (ours.HasSynonyms() || !maps.Equal(ours.Words(), theirs.Words())) {
		key = joinKey{left: left.id, null: new(int64)}
		key.leftWords, key.rightWords = ours.Classes(&theirs)
	} else if !empty {
		key.codes, err = translate(scopedField{right, true, q.join.RightTexts},
			scopedField{left, false, q.join.Texts}, 0)
	}
	j.keys, j.fields = append(j.keys, key), append(j.fields, right.name)
	return err
}

// A rightBatch is records of the right stream, with times in the common unit.
type rightBatch struct {
	times  []int64
	ids    []uint32 // of the keys; keytable.Absent if no left key can be equal
	values [][]int64

	keys      [][]uint64 // scratch
	unmatched []int      // scratch
}

// read yields the right records, and numbers their keys in table.
func (j *joinPlan) read(ctx context.Context, table *keytable.Table) iter.Seq2[*rightBatch, error] {
	return func(yield func(*rightBatch, error) bool) {
		b := new(rightBatch)
		var failure error
		right := j.right
		right.joined = true
		right.missing = func(d *stream.DroppedError) { failure = cmp.Or(failure, j.gap(*d)) }
		for rows, err := range right.storedRows(ctx, j.fields...) {
			if failure == nil && err != nil {
				failure = fmt.Errorf("%w, in the joined stream", err)
			}
			if failure != nil {
				break
			}
			if !yield(b, j.convert(b, rows, table)) {
				return
			}
		}
		if j.settled = true; failure != nil {
			yield(nil, failure)
		}
	}
}

func (j *joinPlan) gap(d stream.DroppedError) error {
	if j.dropped.has(d) { // joiner.checkDropped judges each match
		return nil
	}
	d.Reason += metafile.InJoinedStream
	switch {
	case j.strict:
		return incomplete(&d)
	case slices.Contains(j.gaps, d):
	case j.settled:
		return errChanged
	default:
		j.gaps = append(j.gaps, d)
	}
	return nil
}

func (j *joinPlan) convert(b *rightBatch, rows *Rows, table *keytable.Table) error {
	n := rows.Len()
	b.keys, b.values = sized(&b.keys, len(j.keys)), sized(&b.values, j.values())
	b.times, b.ids = append(b.times[:0], rows.Bits(0)...), sized(&b.ids, n)
	for i := 0; j.rightBy > 1 && i < n; i++ {
		b.times[i] *= j.rightBy
	}
	for c := range b.values {
		b.values[c] = rows.Bits(1 + len(j.keys) + c)
	}
	b.unmatched = b.unmatched[:0]
	for c, key := range j.keys {
		b.keys[c] = sized(&b.keys[c], n)
		column := b.keys[c]
		copy(signed64(column), rows.Bits(1+c))
		if key.rightWords != nil {
			key.rightWords.of(column, column)
		}
		if key.codes == nil && !key.mixed && key.null == nil {
			continue
		}
		for i, x := range column {
			if column[i] = key.codes.of(x); key.unmatched(x, column[i]) {
				column[i], b.unmatched = 0, append(b.unmatched, i) // 0 keeps the keys close together
			}
		}
	}
	err := table.Insert(b.keys, b.ids)
	for _, i := range b.unmatched {
		b.ids[i] = keytable.Absent
	}
	return err
}

// unmatched reports whether a right key, which is translated to left, is equal to no left one.
func (k *joinKey) unmatched(right, left uint64) bool {
	return k.mixed && int64(right) < 0 || right < uint64(len(k.codes)) && left == noCode ||
		k.null != nil && int64(left) == *k.null
}
