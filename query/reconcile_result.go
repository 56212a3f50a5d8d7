package query

import (
	"context"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/stream"
)

// A Reconciliation is the result of Reconcile. It stays valid after the snapshots are closed.
type Reconciliation struct {
	// Fields are the keys followed by the compared fields, and Keys is the number of keys.
	Fields []FieldPair
	Keys   int
	// Equal and Differing count pairs of records. Missing counts the records that only the left
	// stream has, and Extra those that only the right one has.
	Equal, Differing, Missing, Extra int64

	left, right *reconcileSide
	prefixes    [][]uint64 // see reconciler
	breaks      []reconcileBreak
}

// A reconcileBreak is a Difference. Surplus records are numbered from 1, and 0 is none.
type reconcileBreak struct {
	left, right uint64
	fields      uint64 // a bit for each word that differs
}

// A Difference is a missing record, an extra record, or a pair of records that differ.
type Difference struct {
	Left   *ComparedRecord // nil for an extra record
	Right  *ComparedRecord // nil for a missing record
	Fields []int           // of a pair: those that differ, as indexes of Reconciliation.Fields
}

// A ComparedRecord is one side of a Difference.
type ComparedRecord struct {
	Stream int // the index of the snapshot
	Seq    stream.Seq
	Values []Value // for Reconciliation.Fields, in the scale, unit and codes of its own stream
	// IDs has the text of each field that is an ID, at its index in Values, where it is null. It is nil
	// if no field is one.
	IDs []string
}

// Len returns the number of differences.
func (r *Reconciliation) Len() int { return len(r.breaks) }

// At returns difference i. They are in the order of the left stream, followed by the extra records.
func (r *Reconciliation) At(i int) Difference {
	b := r.breaks[i]
	d := Difference{Left: r.compared(r.left, b.left), Right: r.compared(r.right, b.right)}
	for field, c := range r.left.columns {
		words := wordCount(c.kind) - len(r.prefixes[field])
		if b.fields&(1<<words-1) != 0 {
			d.Fields = append(d.Fields, field)
		}
		b.fields >>= words
	}
	return d
}

// The words of a surplus record.
const (
	surplusSnapshot = iota
	surplusSeq
	surplusTuple // its id in reconciler.counts
	surplusLink  // left: the key's id; right: the key's next surplus record, or paired
	surplusValues

	surplusPaired = ^uint64(0)
)

func (s *reconcileSide) surplusLen() uint64 {
	return uint64(len(s.surplus) / (surplusValues + len(s.fields)))
}

func (s *reconcileSide) surplusAt(n uint64) []uint64 {
	return s.surplus[int(n-1)*(surplusValues+len(s.fields)):]
}

func (r *Reconciliation) compared(s *reconcileSide, n uint64) *ComparedRecord {
	if n == 0 {
		return nil
	}
	record := s.surplusAt(n)
	words, kept := make([]uint64, 0, pairsMax), record[surplusValues:]
	for pair, c := range s.columns {
		varying := wordCount(c.kind) - len(r.prefixes[pair])
		words = append(words, r.prefixes[pair]...)
		words = append(words, kept[:varying]...)
		kept = kept[varying:]
	}
	values, ids := valuesOf(s.columns, words)
	return &ComparedRecord{int(record[surplusSnapshot]), stream.Seq(record[surplusSeq]), values, ids}
}

// explain is the second pass.
func (c *reconciler) explain(ctx context.Context, r *Reconciliation) (err error) {
	c.counts, err = c.open.table()
	if err != nil {
		return err
	}
	defer c.counts.Free()
	c.sieve = newTupleSieve(c.counts, c.keys, len(c.left.tuples))
	queues := keytable.New(c.keys+1, []uint64{0}, c.mem) // the first surplus record on the right, by key
	defer queues.Free()
	r.Equal = c.left.records - c.unbalanced(c.left)
	for _, s := range []*reconcileSide{c.left, c.right} {
		if err := c.collect(ctx, s, queues); err != nil {
			return s.failure(err)
		}
	}
	if r.breaks, err = budget.Grow(c.mem, r.breaks, int(c.left.surplusLen()+c.right.surplusLen())); err != nil {
		return err
	}
	for n := c.left.surplusLen(); n > 0; n-- {
		left := c.left.surplusAt(n)
		first := &queues.Value(uint32(left[surplusLink]))[0]
		b := reconcileBreak{left: n, right: *first}
		if b.right == 0 {
			r.Missing++
		} else {
			right := c.right.surplusAt(b.right)
			*first, right[surplusLink] = right[surplusLink], surplusPaired
			b.fields = c.differing(uint32(left[surplusTuple]), uint32(right[surplusTuple]))
			r.Differing++
		}
		r.breaks = append(r.breaks, b)
	}
	for n := c.right.surplusLen(); n > 0; n-- {
		if c.right.surplusAt(n)[surplusLink] != surplusPaired {
			r.breaks = append(r.breaks, reconcileBreak{right: n})
			r.Extra++
		}
	}
	return nil
}

// failures returns a bit for each word of a tuple that the left stream could not store.
func (c *reconciler) failures(tuple []uint64) uint64 {
	if !c.marksFailures {
		return 0
	}
	return tuple[len(tuple)-1]
}

// differing returns a bit for each field in which two tuples differ.
func (c *reconciler) differing(left, right uint32) uint64 {
	a, b := c.counts.Key(left), c.counts.Key(right)
	fields := c.failures(b)
	for i := range c.left.fields {
		if a[i] != b[i] {
			fields |= 1 << i
		}
	}
	return fields
}

// unbalanced returns the number of a side's surplus records that are still to be collected.
func (c *reconciler) unbalanced(s *reconcileSide) (n int64) {
	for id := range uint32(c.counts.Len()) {
		n += max(0, int64(c.counts.Value(id)[0])*s.sign)
	}
	return n
}

// collect finds a side's surplus records. It reads backwards, because of equal records the later
// ones are the surplus.
func (c *reconciler) collect(ctx context.Context, s *reconcileSide, queues *keytable.Table) error {
	wanted := uint64(c.unbalanced(s))
	if wanted == 0 {
		return nil
	}
	c.narrow(s, wanted)
	for rows, err := range s.rows(ctx, s.q.Reverse()) {
		before := s.surplusLen()
		if err == nil {
			err = c.keepSurplus(s, rows)
		}
		if err == nil {
			err = c.link(s, before, queues)
		}
		if err != nil || s.surplusLen() == wanted {
			return err
		}
	}
	return nil
}

func (c *reconciler) keepSurplus(s *reconcileSide, rows *Rows) (err error) {
	s.load(rows)
	tuples, at := c.sieve.pass(s.tuples)
	c.counts.Lookup(tuples, c.ids[:len(at)])
	for k, id := range c.ids[:len(at)] {
		i := int(at[k])
		if id == keytable.Absent || int64(c.counts.Value(id)[0])*s.sign <= 0 {
			continue
		}
		c.counts.Value(id)[0] -= uint64(s.sign)
		if s.surplus, err = budget.Move(c.mem, s.surplus, surplusValues+len(s.fields)); err != nil {
			return err
		}
		s.surplus = append(s.surplus, uint64(rows.Stream(i)), uint64(rows.Seq(i)), uint64(id), 0)
		for column := range s.fields {
			s.surplus = append(s.surplus, uint64(rows.vals[column][i]))
		}
	}
	return nil
}

// link sets surplusLink in the surplus records after number before.
func (c *reconciler) link(s *reconcileSide, before uint64, queues *keytable.Table) error {
	ids := c.ids[:s.surplusLen()-before]
	if len(ids) == 0 {
		return nil
	}
	keys := slices.Collect(slices.Chunk(make([]uint64, (c.keys+1)*len(ids)), len(ids)))
	for i := range ids {
		tuple := c.counts.Key(uint32(s.surplusAt(before + 1 + uint64(i))[surplusTuple]))
		for column, word := range tuple[:c.keys] {
			keys[column][i] = word
		}
		keys[c.keys][i] = c.failures(tuple) & (1<<c.keys - 1)
	}
	if err := queues.Insert(keys, ids); err != nil {
		return err
	}
	for i, id := range ids {
		n := before + 1 + uint64(i)
		if link, first := &s.surplusAt(n)[surplusLink], &queues.Value(id)[0]; s == c.left {
			*link = uint64(id)
		} else {
			*link, *first = *first, n
		}
	}
	return nil
}
