package migrate

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// ErrValue: a value can't be what the new stream's field holds. Nothing is rounded or cut.
// It comes with the record's number, and is schema.ErrRange, too.
var ErrValue = fmt.Errorf("ledger: a value doesn't fit the new stream: %w", schema.ErrRange)

// A converter makes records of one schema from those of another.
type converter struct {
	from, to *schema.Schema
	fields   []source    // of each stored field of to
	ids      []*idSource // fill the IDs that are converted, after fields has made them 0
	time     factor
	plain    bool // records are the same, byte for byte

	// The first append sorts the fields into these.
	blank    []byte // a new record with the constants
	copied   []span
	computed []int // the other fields
}

// A span is a run of bytes that a new record has as the old one does.
type span struct{ from, to, size int }

// A source is where a field's values come from.
type source struct {
	old    int   // the number of the old field, -1 for none
	value  int64 // where there is none
	decs   factor
	isTime bool
	null   *movedNull // may be nil
}

// A factor is what a value is multiplied with, and then divided by without a rest; one of
// them is 1.
type factor struct{ up, down uint64 }

func (f factor) isOne() bool { return f.up == f.down }

// newConverter finds the fields: each has a value of its own where one is given, or is the
// old one that renamed names, or the old one of the same name, or 0.
func newConverter(from, to *schema.Schema, renamed map[string]string, values map[string]int64) (*converter, error) {
	c := &converter{from: from, to: to, plain: from.Equal(to) && len(renamed) == 0 && len(values) == 0,
		time: ratio(uint64(to.Unit().PerSecond()), uint64(from.Unit().PerSecond()))}
	for name := range renamed {
		if _, ok := to.Member(name); !ok {
			return nil, fmt.Errorf("%w: no field %q in the new schema", schema.ErrSchema, name)
		}
	}
	for _, f := range to.Members() {
		name, explicit := renamed[f.Name]
		if !explicit {
			name = f.Name
		}
		value, given := values[f.Name]
		if given && explicit {
			return nil, fmt.Errorf("%w: field %q has values of its own and an old field's", schema.ErrSchema, f.Name)
		}
		if given {
			if err := checkConstant(to, f, value); err != nil {
				return nil, err
			}
			c.addConstant(f, value)
			continue
		}
		found, err := c.add(f, name)
		if err != nil {
			return nil, err
		}
		if !found && explicit {
			return nil, fmt.Errorf("%w: no field %q in the old schema", schema.ErrSchema, name)
		}
	}
	return c, nil
}

// checkConstant refuses a value that the field f of s cannot have in all records.
func checkConstant(s *schema.Schema, f schema.Member, value int64) error {
	if f.Kind.IsID() && value != 0 {
		return fmt.Errorf("%w: field %s: an ID has no default; the old records get no ID", schema.ErrSchema, f.Name)
	}
	return s.PutBits(make([]byte, s.Width()), f.Index, value)
}

func (c *converter) addConstant(f schema.Member, value int64) {
	for range f.Words {
		c.fields = append(c.fields, source{old: -1, value: value})
	}
}

// add plans the field f, whose values come from the old one of that name, or are 0 if there is none.
func (c *converter) add(f schema.Member, name string) (found bool, err error) {
	if f.Kind.IsID() {
		return c.addID(f, name), nil
	}
	was, found := c.from.Member(name)
	if !found {
		c.addConstant(f, 0)
		return false, nil
	}
	if was.Kind.IsID() {
		return true, fmt.Errorf("%w: the ID %v cannot become the integer %v", schema.ErrSchema, was.Field, f.Field)
	}
	s := source{old: was.Index, isTime: f.IsTime() && was.IsTime(), decs: ratio(power(f.Scale), power(was.Scale))}
	if s.isTime {
		s.decs = c.time
	}
	c.fields = append(c.fields, s)
	return true, nil
}

// power is 10 to the n, which is at most schema.ScaleMax.
func power(n uint8) uint64 {
	p := uint64(1)
	for range n {
		p *= 10
	}
	return p
}

// ratio is a/b, of two powers of ten.
func ratio(a, b uint64) factor {
	if a >= b {
		return factor{a / b, 1}
	}
	return factor{1, b / a}
}

var (
	errDigits = errors.New("a digit would be lost")
	errLarge  = errors.New("it is too large")
)

// of returns the value's magnitude in the new form.
func (f factor) of(v uint64) (uint64, error) {
	over, v := bits.Mul64(v, f.up)
	if over != 0 {
		return 0, errLarge
	}
	if f.down == 1 { // a division takes longer than all the rest
		return v, nil
	}
	if v%f.down != 0 {
		return 0, errDigits
	}
	return v / f.down, nil
}

// signed is of for a value that may be below 0.
func (f factor) signed(v int64) (int64, error) {
	m := uint64(v)
	if v < 0 {
		m = -m
	}
	m, err := f.of(m)
	switch {
	case err != nil:
		return 0, err
	case v < 0 && m <= 1<<63:
		return int64(-m), nil
	case m >= 1<<63:
		return 0, errLarge
	}
	return int64(m), nil
}

// sortFields finds the fields that need no work for each value. The nulls must be settled.
func (c *converter) sortFields() error {
	const seqSize, timeSize = 8, 8
	blank := make([]byte, c.to.Width())
	c.copied, c.computed = []span{{size: seqSize}}, nil
	if c.time.isOne() {
		c.copied[0].size += timeSize
	}
	for i, s := range c.fields {
		kind := c.to.Field(i).Kind
		keepsNull := s.null == nil || s.null.old == s.null.new
		switch {
		case s.old < 0:
			if err := c.to.PutBits(blank, i, s.value); err != nil {
				return err
			}
		case kind == c.from.Field(s.old).Kind && s.decs.isOne() && keepsNull:
			c.addSpan(span{from: c.from.Offset(s.old), to: c.to.Offset(i), size: kind.Size()})
		default:
			c.computed = append(c.computed, i)
		}
	}
	c.blank = blank
	return nil
}

func (c *converter) addSpan(s span) {
	last := &c.copied[len(c.copied)-1]
	if last.from+last.size == s.from && last.to+last.size == s.to {
		last.size += s.size
		return
	}
	c.copied = append(c.copied, s)
}

// append appends the converted records of old to dst.
func (c *converter) append(dst, old []byte) ([]byte, error) {
	if c.plain {
		return append(dst, old...), nil
	}
	if c.blank == nil {
		if err := c.sortFields(); err != nil {
			return nil, err
		}
	}
	oldWidth := c.from.Width()
	dst = slices.Grow(dst, len(old)/oldWidth*len(c.blank))
	for ; len(old) >= oldWidth; old = old[oldWidth:] {
		at := len(dst)
		dst = append(dst, c.blank...)
		rec := dst[at:]
		for _, s := range c.copied {
			copy(rec[s.to:], old[s.from:s.from+s.size])
		}
		if !c.time.isOne() {
			ts, err := c.time.signed(schema.Time(old))
			if err != nil {
				return nil, c.refuse(old, "ts", err)
			}
			schema.PutTime(rec, ts)
		}
		for _, i := range c.computed {
			if err := c.put(rec, old, i); err != nil {
				return nil, c.refuse(old, c.to.Field(i).Name, err)
			}
		}
		for _, s := range c.ids {
			if err := s.put(c.from, rec, old); err != nil {
				return nil, c.refuse(old, s.to.Name, err)
			}
		}
	}
	return dst, nil
}

// put sets field i of a new record from the old field.
func (c *converter) put(rec, old []byte, i int) error {
	s := &c.fields[i]
	if s.null != nil && c.from.Int(old, s.old) == s.null.old {
		return c.to.PutBits(rec, i, s.null.new)
	}
	if err := c.putValue(rec, old, i); err != nil {
		return err
	}
	if s.null != nil && c.to.Int(rec, i) == s.null.new {
		return errNull
	}
	return nil
}

// putValue is put for a field that has a value.
func (c *converter) putValue(rec, old []byte, i int) error {
	s := &c.fields[i]
	if c.from.Field(s.old).Kind == schema.U64 {
		v, err := s.decs.of(c.from.Uint(old, s.old))
		if err != nil {
			return err
		}
		return c.to.PutUint(rec, i, v)
	}
	v, err := s.decs.signed(c.from.Int(old, s.old))
	if err != nil {
		return err
	}
	return c.to.PutInt(rec, i, v)
}

func (c *converter) refuse(old []byte, field string, err error) error {
	return fmt.Errorf("%w: record %d, field %s: %w", ErrValue, schema.Seq(old), field, err)
}

// A movedNull is what stands for an absent value in the old field, and in the new one.
type movedNull struct{ old, new int64 }

var errNull = errors.New("it would become the new field's null")

// meanings returns what the old stream states, for the fields of the new one that get its values. It also makes the
// converter turn each null into the new field's.
func (c *converter) meanings(old *schema.History) (*schema.Meanings, error) {
	moved := roles.Copied(old, c.from, c.to, func(name string) string {
		was, ok := old.Member(c.from, name)
		if !ok || c.target(was.Index) < 0 {
			return ""
		}
		return c.to.MemberOf(c.target(was.Index)).Name
	})
	nulls := roles.Resolve(old, c.from, nil, nil).DeclaredNulls()
	for i, s := range c.fields {
		to := c.to.MemberOf(i)
		if s.old < 0 {
			continue
		}
		if moved.Values[to.Name] != nil && s.decs.up != s.decs.down {
			return nil, fmt.Errorf("the scale of %s cannot change, because words are stated for its values", to.Name)
		}
		from := c.from.Field(s.old)
		null, hasNull := nulls[from.Name]
		if !hasNull || to.Kind.IsID() {
			continue
		}
		// The lowest value stays the lowest, whatever the size and the decimals, so that the tag null=min still fits.
		own := roles.Lowest(to.Kind)
		var err error
		if null == 0 || !roles.WasLowest(old, from.Name, null) {
			own, err = s.decs.signed(null)
		}
		if err != nil {
			return nil, fmt.Errorf("the null of %s: %w", to.Name, err)
		}
		moved.Null[to.Name], c.fields[i].null = own, &movedNull{null, own}
		c.plain = c.plain && own == null
	}
	return roles.State(schema.NewHistory(c.to), moved)
}
