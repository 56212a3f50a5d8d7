package migrate

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/schema"
)

// byValue converts one record without copying any bytes.
func byValue(c *converter, old []byte) ([]byte, error) {
	rec := make([]byte, c.to.Width())
	schema.PutSeq(rec, schema.Seq(old))
	ts, err := c.time.signed(schema.Time(old))
	schema.PutTime(rec, ts)
	for i := 0; i < len(c.fields) && err == nil; i++ {
		if c.fields[i].old < 0 {
			err = c.to.PutBits(rec, i, c.fields[i].value)
		} else {
			err = c.put(rec, old, i)
		}
	}
	return rec, err
}

// anyChange returns a converter that keeps, moves, widens, rescales, drops and adds fields.
func anyChange(t *testing.T, r *rand.Rand) *converter {
	kinds := []string{"u8", "i8", "u16", "i32", "i32:2", "i64", "i64:2", "u64"}
	var from, to []string
	for i := range 1 + r.IntN(8) {
		field := fmt.Sprintf("f%d:%s", i, kinds[r.IntN(len(kinds))])
		from = append(from, field)
		switch r.IntN(8) {
		case 0:
		case 1:
			to = append(to, fmt.Sprintf("f%d:%s", i, kinds[r.IntN(len(kinds))]))
		case 2:
			to = slices.Insert(to, 0, field)
		default:
			to = append(to, field)
		}
	}
	from = slices.Insert(from, r.IntN(len(from)+1), "ref:char16")
	to = slices.Insert(to, r.IntN(len(to)+1), "ref:char16")
	to = slices.Insert(to, r.IntN(len(to)+1), "added:i16")
	unit := []schema.Unit{schema.Microsecond, schema.Nanosecond}[r.IntN(2)]
	c, err := newConverter(fields(t, schema.Microsecond, from...), fields(t, unit, to...), nil,
		map[string]int64{"added": -7})
	noError(t, err)
	for i := range c.fields {
		if r.IntN(4) == 0 {
			c.fields[i].null = &movedNull{old: 0, new: r.Int64N(2)}
		}
	}
	return c
}

func TestCopiedBytesEqualConvertedValues(t *testing.T) {
	r, converted := rand.New(rand.NewPCG(1, 2)), 0
	for range 500 {
		c := anyChange(t, r)
		for range 20 {
			old := make([]byte, c.from.Width())
			for i := range old {
				old[i] = byte(r.IntN(256))
			}
			schema.PutTime(old, r.Int64N(1e15))
			for i := range c.from.NumFields() {
				if r.IntN(4) > 0 {
					noError(t, c.from.PutInt(old, i, []int64{0, 1, 100}[r.IntN(3)]))
				}
			}
			want, refusal := byValue(c, old)
			got, err := c.append(nil, slices.Concat(old, old))
			if (err == nil) != (refusal == nil) || (err == nil && !bytes.Equal(got, slices.Concat(want, want))) {
				t.Fatalf("%v to %v: %x gives %x and %v, want %x and %v", c.from, c.to, old, got, err, want, refusal)
			}
			if err == nil {
				converted++
			}
		}
	}
	if converted < 1000 {
		t.Errorf("only %d records were converted", converted)
	}
}
