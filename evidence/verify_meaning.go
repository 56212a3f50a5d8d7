package evidence

import (
	"maps"
	"slices"
	"sort"

	"example.com/ledger/internal/dictfile"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/segment"
)

// A codeRange is the codes (after, upTo] of a field, which have a string in only one of the dictionary and a
// checkpoint. A string is saved before any record uses it, so no record that the checkpoint covers may hold one.
type codeRange struct {
	field       string
	slot        int
	after, upTo uint64
	text        func(code uint64) string
	end         uint64 // of the checkpoint's records
	problem     string
}

// changedCodes returns the codes whose strings were added or removed since a checkpoint.
func (v *verifier) changedCodes(t *tree, fields map[string]*dictfile.List, c Checkpoint) (all []codeRange) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(fields)), maps.Keys(t.audit.strings))
	slices.Sort(names)
	for _, field := range slices.Compact(names) {
		slot, ok := v.snap.Versions().Slot(field)
		logged, list := t.audit.strings[field], fields[field]
		signed := sort.Search(len(logged), func(i int) bool { return logged[i].entry >= c.AuditSize })
		if !ok || signed == list.Len() {
			continue
		}
		x := codeRange{field: field, slot: slot, end: t.seq(c.Size),
			after: uint64(min(signed, list.Len())), upTo: uint64(max(signed, list.Len()))}
		if signed < list.Len() {
			x.text, x.problem = func(code uint64) string { return list.Entry(code).Text }, "was added after it was signed"
		} else {
			x.text, x.problem = func(code uint64) string { return logged[code-1].text }, "is missing"
		}
		all = append(all, x)
	}
	return all
}

// check returns an ErrTampered if a record of g, which is in its stored schema, holds one of the codes.
func (x codeRange) check(g segment.Segment) error {
	if x.slot >= g.Schema().NumFields() || g.First() >= x.end {
		return nil
	}
	g = g.Slice(0, int(min(uint64(g.Len()), x.end-g.First())))
	var rows []byte
	for lo, s := 0, g.Schema(); lo < g.Len(); lo += tileSize {
		var err error
		if rows, err = g.Rows(rows[:0], lo, min(lo+tileSize, g.Len())); err != nil {
			return err
		}
		for i := range len(rows) / s.Width() {
			code := s.Uint(rows[i*s.Width():], x.slot)
			if code <= x.after || code > x.upTo {
				continue
			}
			if text := x.text(code); text != "" && !metafile.IsPlaceholder(code, text) {
				return tampered("record %d has code %d of field %s, whose string %q %s",
					g.SeqAt(lo+i), code, x.field, text, x.problem)
			}
		}
	}
	return nil
}
