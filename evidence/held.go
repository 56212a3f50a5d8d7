package evidence

import (
	"errors"
	"fmt"
	"math"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A string is saved before any record uses its code. So a string for a number that a signed record holds
// already changes what that record says. This file finds such records.

// eachCode calls f for each record of g below end whose field slot is above after. g is in its stored schema.
func eachCode(g segment.Segment, slot int, after, end uint64, f func(seq, code uint64) error) error {
	if slot >= g.Schema().NumFields() || g.First() >= end {
		return nil
	}
	g = g.Slice(0, int(min(uint64(g.Len()), end-g.First())))
	values, err := g.Values(slot)
	if err != nil {
		return err
	}
	return disk.Guard(func() error {
		for i := range values.Len() {
			if v := values.At(i); v > 0 && uint64(v) > after {
				if err := f(g.SeqAt(i), uint64(v)); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// checkCode returns an ErrTampered about a record's string, unless text stands for none.
func checkCode(seq, code uint64, field, text, problem string) error {
	if text == "" || metafile.IsPlaceholder(code, text) {
		return nil
	}
	return tampered("record %d has code %d of field %s, whose string %q %s", seq, code, field, text, problem)
}

const addedLate = "was added after it was signed"

// A heldCode saves the signer from searching all records for each new string: among the records below end,
// lowest is the first value of a field above the codes that were checked.
type heldCode struct{ checked, lowest, end uint64 }

// checkUnheld returns an ErrTampered if a signed record holds one of a field's new codes. It leaves tiered and
// unreadable records to Verify, so that signing depends on neither.
func (d *draft) checkUnheld(field string, list *dictfile.List) error {
	if _, ok := d.snap.Versions().Slot(field); !ok {
		return nil
	}
	after, upTo := uint64(len(d.t.audit.strings[field])), uint64(list.Len())
	held := d.l.held[field]
	if held.checked > after || held.lowest <= upTo {
		held = heldCode{lowest: math.MaxUint64}
	}
	from, end := max(held.end, d.t.seq(0), localFirst(d.snap)), d.t.seq(d.t.size())
	visit := func(seq, code uint64) error {
		if code > upTo {
			held.lowest = min(held.lowest, code)
			return nil
		}
		return checkCode(seq, code, field, list.Entry(code).Text, addedLate)
	}
	column, visible := d.snap.Versions().Index(d.snap.Schema(), field)
	for p, err := range d.snap.Parts(stream.Seq(from), stream.Seq(end)) {
		if err != nil || visible && allAtMost(p, column, after) {
			continue
		}
		g, err := p.Acquire()
		if err != nil {
			continue
		}
		err = eachShownCode(g.Stored(), d.snap.Versions(), field, after, end, visit)
		p.Release()
		if errors.Is(err, ErrTampered) {
			return fmt.Errorf("%w; restore the dictionary, or start a new generation", err)
		}
	}
	held.checked, held.end = upTo, end
	d.l.held[field] = held
	return nil
}

// allAtMost reports whether the bounds of a part show that no value of a column is above limit.
func allAtMost(p stream.Part, column int, limit uint64) bool {
	_, highest, ok := p.Bounds(column)
	return ok && highest >= 0 && uint64(highest) <= limit
}

// eachShownCode is eachCode that also visits the default, once, if g is older than the field. Its records show that
// code, although they do not store it.
func eachShownCode(g segment.Segment, h *schema.History, field string, after, end uint64,
	f func(seq, code uint64) error) error {
	if slot, _ := h.Slot(field); slot < g.Schema().NumFields() {
		return eachCode(g, slot, after, end, f)
	}
	if value, _ := h.Default(field); value > 0 && uint64(value) > after && g.Len() > 0 && g.First() < end {
		return f(g.First(), uint64(value))
	}
	return nil
}
