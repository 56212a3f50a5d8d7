package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/stream"
)

// A FieldPair names a field, seq or ts in each of two streams. An empty Right is the same as Left.
type FieldPair struct{ Left, Right string }

// ReconcileOptions say how the records of two streams are matched and compared.
type ReconcileOptions struct {
	// Keys identify a record. There must be at least one, unless a stream holds executions: the default is then
	// exec, with day and session if both streams have them and they are not ignored.
	Keys []FieldPair
	// Fields are compared between records with equal keys. If it is nil, they are all other fields
	// whose names both streams have, which excludes seq and ts.
	Fields []FieldPair
	// Ignore removes fields of the left stream from Fields.
	Ignore []string
	// Left and Right are the streams' dictionaries. Without them, codes are compared as numbers.
	Left, Right Vocabulary
	// OnAmendment, if not nil, is called for the busts and corrections of a stream of executions.
	OnAmendment func(Amendment)
}

// pairsMax is the number of bits in a tuple's last word.
const pairsMax = 64

// Reconcile compares the records of two queries by key, regardless of their order. Strings are
// compared by name, decimals and times by value, and stated sides, kinds and statuses by word. Two nulls are equal.
//
// If a key occurs several times, equal records are paired first and the others in their order.
// If the key has IDs, a record that lacks all of them matches nothing: it is missing or extra.
// Dropped records are ErrIncomplete unless their query has OnMissing. The memory budget is that of
// left. It must hold the differences, and the records whose counterparts have not been read yet.
//
// Of a stream of executions (see HoldsExecutions), only the amended fills are compared. Its IDs match
// fields of any kind that print as the same text.
func Reconcile(ctx context.Context, left, right *Query, o ReconcileOptions) (*Reconciliation, error) {
	if err := cmp.Or(left.wholeRange("reconciliation"), right.wholeRange("reconciliation")); err != nil {
		return nil, err
	}
	if len(o.Keys) == 0 {
		keys, err := o.defaultKeys(left, right)
		if err != nil {
			return nil, err
		}
		o.Keys = keys
	}
	pairs, err := o.pairs(left, right)
	if err != nil {
		return nil, err
	}
	c := &reconciler{mem: left.memory()}
	c.left, c.right = newReconcileSide(left, 1, ""), newReconcileSide(right, -1, ", of the right stream")
	for i, pair := range pairs {
		if err := c.bind(pair, o); err != nil {
			return nil, err
		}
		if i < len(o.Keys) {
			c.keys = len(c.left.fields)
		}
	}
	if len(c.left.fields) > pairsMax {
		return nil, fmt.Errorf("%w: reconciliation takes at most %d fields, and an ID counts once per 8 bytes",
			ErrInvalid, pairsMax)
	}
	for _, s := range []*reconcileSide{c.left, c.right} {
		if err := s.amendFills(ctx, c.mem, o.OnAmendment); err != nil {
			return nil, err
		}
	}
	if err := c.fitIDs(len(o.Keys)); err != nil {
		return nil, err
	}
	c.right.keyIDs = c.nullableKeyWords(len(o.Keys))
	c.marksFailures = c.right.mayFail()
	if c.marksFailures {
		c.left.tuples, c.right.tuples = append(c.left.tuples, nil), append(c.right.tuples, nil)
	}
	c.open = c.newOpenTuples()
	defer c.open.splitter.Close()
	if err := c.balance(ctx); err != nil {
		return nil, err
	}
	r := &Reconciliation{Fields: pairs, Keys: len(o.Keys), left: c.left, right: c.right, prefixes: c.prefixes}
	if err := c.explain(ctx, r); err != nil {
		return nil, err
	}
	return r, nil
}

// pairs returns the keys followed by the compared fields.
func (o ReconcileOptions) pairs(left, right *Query) ([]FieldPair, error) {
	pairs := slices.Concat(o.Keys, o.Fields)
	for i, p := range pairs {
		pairs[i].Right = cmp.Or(p.Right, p.Left)
	}
	for _, f := range left.s.Members() {
		common := hasField(right.s, f.Name)
		used := slices.ContainsFunc(pairs, func(p FieldPair) bool { return p.Left == f.Name || p.Right == f.Name })
		if o.Fields == nil && common && !used {
			pairs = append(pairs, FieldPair{f.Name, f.Name})
		}
	}
	keys, fields := pairs[:len(o.Keys)], pairs[len(o.Keys):]
	for _, name := range o.Ignore {
		named := func(p FieldPair) bool { return p.Left == name }
		if _, err := lookupAny(left.s, name, 0); err != nil {
			return nil, err
		}
		if slices.ContainsFunc(keys, named) {
			return nil, fmt.Errorf("%w: %s is a key and cannot be ignored", ErrInvalid, name)
		}
		fields = slices.DeleteFunc(fields, named)
	}
	if len(keys) == 0 || len(pairs) > pairsMax {
		return nil, fmt.Errorf("%w: reconciliation takes a key and at most %d fields", ErrInvalid, pairsMax)
	}
	return pairs[:len(keys)+len(fields)], nil
}

// A reconciler works on tuples: a record's keys and compared fields as the left stream would store
// them. If a value may have no such form, one more word has a bit for each value that fails.
//
// The first pass counts each tuple up for the left stream and down for the right one. The second
// pass, which equal streams do not need, finds the records behind the counts that are not 0.
type reconciler struct {
	mem         *Budget
	left, right *reconcileSide
	keys        int             // words
	open        *openTuples     // in the first pass: the tuples whose count is not 0
	counts      *keytable.Table // the same in the second pass
	sieve       *tupleSieve     // of counts
	ids         [rowsWindow]uint32

	prefixes      [][]uint64 // for each pair: the first words of its IDs, which the tuples leave out
	marksFailures bool       // the tuples have the word for that
}

// A reconcileSide is one of the two streams.
type reconcileSide struct {
	q          *Query
	recodings  []recoding
	sign       int64
	place      string   // added to the reason of a dropped range
	columns    []column // one for each pair
	keyIDs     []int    // the words of the IDs in the key; only of the right stream
	names      []string // from here on, one for each word
	fields     []comparedField
	converters []fieldConverter
	converted  [][]uint64
	records    int64    // read in the first pass
	surplus    []uint64 // the records without an equal counterpart, the last one first

	tuples [][]uint64 // the current batch, by column
	failed [rowsWindow]uint64
}

func newReconcileSide(q *Query, sign int64, place string) *reconcileSide {
	s := &reconcileSide{q: q.withPeriod(), sign: sign, place: place}
	if q.missing != nil {
		reported := map[stream.DroppedError]bool{} // both passes find them
		s.q.missing = func(d *stream.DroppedError) {
			if !reported[*d] {
				reported[*d] = true
				q.missing(s.locate(d))
			}
		}
	}
	return s
}

func (s *reconcileSide) locate(d *stream.DroppedError) *stream.DroppedError {
	located := *d
	located.Reason += s.place
	return &located
}

// failure says which stream an error is about.
func (s *reconcileSide) failure(err error) error {
	if d, ok := errors.AsType[*stream.DroppedError](err); ok {
		return incomplete(s.locate(d))
	}
	return err
}

func (c *reconciler) bind(pair FieldPair, o ReconcileOptions) error {
	left, err := lookupAny(c.left.q.s, pair.Left, 0)
	if err != nil {
		return fmt.Errorf("left stream: %w", err)
	}
	right, err := lookupAny(c.right.q.s, pair.Right, 0)
	if err != nil {
		return fmt.Errorf("right stream: %w", err)
	}
	if left.kind.IsID() || right.kind.IsID() {
		a, b := newComparedField(c.left.q, left, o.Left), newComparedField(c.right.q, right, o.Right)
		if err := checkSameWords(&a.meanings, &b.meanings, 0); err != nil {
			return err
		}
	}
	if kind, ok := c.commonID(left, right); ok {
		c.left.addID(left, kind, o.Left)
		c.right.addID(right, kind, o.Right)
		return nil
	}
	if err := checkSameKind(left, right, 0); err != nil {
		return err
	}
	c.left.columns, c.right.columns = append(c.left.columns, left), append(c.right.columns, right)
	others := right.words(c.right.q.s)
	for i, word := range left.words(c.left.q.s) {
		a, b := newComparedField(c.left.q, word, o.Left), newComparedField(c.right.q, others[i], o.Right)
		convert, err := newFieldConverter(a, b, c.mem)
		if err != nil {
			return err
		}
		var own fieldConverter
		if !left.kind.IsID() && a.meanings.NeedsWords(&b.meanings) {
			own, convert = wordConverters(&a.meanings, &b.meanings)
		}
		c.left.addField(a, own)
		c.right.addField(b, convert.withNulls(a.null, b.null))
	}
	return nil
}

func (s *reconcileSide) addField(f comparedField, convert fieldConverter) {
	s.names, s.fields = append(s.names, f.Name), append(s.fields, f)
	s.converters, s.converted = append(s.converters, convert), append(s.converted, nil)
	s.tuples = append(s.tuples, nil)
}

// mayFail reports whether a record of the right side may have a value that equals none on the left.
func (s *reconcileSide) mayFail() bool {
	return s.keyIDs != nil || slices.ContainsFunc(s.converters, func(c fieldConverter) bool { return c != nil })
}

// load sets s.tuples to those of the rows.
func (s *reconcileSide) load(rows *Rows) {
	failed := s.failed[:rows.n]
	if len(s.tuples) > len(s.fields) {
		clear(failed)
		s.tuples[len(s.fields)] = failed
	}
	for column, convert := range s.converters {
		if s.tuples[column] = rows.keyWords(column); convert == nil {
			continue
		}
		out := append(s.converted[column][:0], s.tuples[column]...)
		for i, word := range out {
			if converted, ok := convert(word); ok {
				out[i] = converted
			} else {
				failed[i] |= 1 << column
			}
		}
		s.converted[column], s.tuples[column] = out, out
	}
	for i := 0; s.keyIDs != nil && i < len(failed); i++ {
		if !slices.ContainsFunc(s.keyIDs, func(word int) bool { return s.tuples[word][i] != 0 }) {
			failed[i] |= 1 << s.keyIDs[0] // no left key equals a null
		}
	}
}

// count moves a reader's next n tuples to the open ones.
func (c *reconciler) count(s tupleReader, n int) error {
	if err := c.open.add(s.tuples, n, s.sign); err != nil {
		return err
	}
	s.skip(n)
	return nil
}
