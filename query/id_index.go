package query

import (
	"slices"

	"example.com/ledger/internal/format/index"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// The index is consulted when parts are listed. What to look up is read from the bound condition, so it does not matter
// how that was written, and the ordinary scan of the remaining parts decides the result.

// rangeKeysMax bounds the further values that are looked up because spans of a set have more than one. A list of
// consecutive numbers is bound as one span.
const rangeKeysMax = 1 << 14

// unsealedKeysMax is the length of a list from which false hits leave too few records in memory out.
const unsealedKeysMax = 128

// indexLookup returns the lookup that rules out segments for a condition, or nil if the index cannot help.
func indexLookup(v *stream.Snapshot, where *tree) *index.Lookup {
	if !where.namesValues() {
		return nil
	}
	view := streamAPI.Index(v)
	fields := view.Fields()
	if fields == 0 {
		return nil
	}
	m := indexMatcher{s: v.Schema(), history: v.Versions(), fields: fields}.match(where)
	if m == nil {
		return nil
	}
	return view.Lookup(m)
}

// unsealedMatch returns what rules out records in memory for a condition, or nil.
func unsealedMatch(v *stream.Snapshot, where *tree) *index.Match {
	if !where.namesValues() {
		return nil
	}
	x := indexMatcher{s: v.Schema(), history: v.Versions(), fields: streamAPI.Index(v).Fields(), isUnsealed: true}
	return x.match(where)
}

// namesValues reports whether t compares some field with a list of values.
func (t *tree) namesValues() bool {
	if t.op == opIn {
		return t.col >= 0 && t.set.isList()
	}
	return t.op == opIDs || slices.ContainsFunc(t.kids, (*tree).namesValues)
}

// isList reports whether the values of s are few enough to look up each.
func (s set) isList() bool {
	further := uint64(0)
	for _, x := range s {
		further += min(x.hi-x.lo, rangeKeysMax)
	}
	return further < rangeKeysMax
}

// An indexMatcher translates conditions for the index. Its methods return nil where any segment may match.
type indexMatcher struct {
	s       *schema.Schema
	history *schema.History
	fields  index.Fields

	isUnsealed bool // the match is for records in memory, where every ID counts as one of fields
}

func (x indexMatcher) match(t *tree) *index.Match {
	var terms []*index.Match
	switch t.op {
	case opIn:
		return x.matchLeaf(t, t)
	case opIDs:
		return x.matchList(t.ids)
	case opOr:
		for _, k := range t.kids {
			terms = append(terms, x.match(k))
		}
		if len(terms) > 0 && !slices.Contains(terms, nil) {
			return &index.Match{Any: terms}
		}
	case opAnd:
		for _, k := range t.kids {
			if k.op == opIn {
				terms = append(terms, x.matchLeaf(k, t))
			} else {
				terms = append(terms, x.match(k))
			}
		}
		terms = slices.DeleteFunc(terms, func(m *index.Match) bool { return m == nil })
		if len(terms) > 0 {
			return &index.Match{All: terms}
		}
	}
	return nil
}

// slot returns the stored field of a column, if the column begins a field that is indexed.
func (x indexMatcher) slot(col int) (int, bool) {
	if col < 0 || col >= x.s.NumFields() || x.s.MemberOf(col).Index != col {
		return 0, false
	}
	slot, ok := x.history.Slot(x.s.Field(col).Name)
	isIndexed := x.fields.Has(slot) || (x.isUnsealed && x.s.MemberOf(col).Kind.IsID())
	return slot, ok && isIndexed
}

// matchLeaf takes the further words of an ID from the other conditions of parent.
func (x indexMatcher) matchLeaf(t, parent *tree) *index.Match {
	slot, ok := x.slot(t.col)
	if !ok || !t.set.isList() {
		return nil
	}
	m := x.s.MemberOf(t.col)
	var further, keys []uint64
	for word := 1; word < m.Words; word++ {
		s, _ := parent.conjunct(t.col + word)
		if len(s) != 1 || s[0].lo != s[0].hi {
			return nil
		}
		further = append(further, s[0].lo)
	}
	for _, s := range t.set {
		for i := range s.hi - s.lo + 1 {
			keys = append(keys, order(s.lo+i, t.kind.Signed()))
			keys = append(keys, further...)
		}
	}
	return x.matchKeys(m, slot, keys)
}

func (x indexMatcher) matchList(list *idList) *index.Match {
	slot, ok := x.slot(list.first)
	if !ok || list.opposite || list.keys == nil {
		return nil
	}
	return x.matchKeys(x.s.MemberOf(list.first), slot, list.keys)
}

// matchKeys takes the words of all values. The index has neither empty IDs nor the defaults that older segments show.
func (x indexMatcher) matchKeys(m schema.Member, slot int, keys []uint64) *index.Match {
	if x.isUnsealed && len(keys) > unsealedKeysMax*m.Words {
		return nil
	}
	initial, optional := x.history.Default(m.Name)
	match := &index.Match{Field: slot}
	for key := range slices.Chunk(keys, m.Words) {
		if m.Kind.IsID() && isZero(key) || optional && m.Words == 1 && key[0] == uint64(initial) {
			return nil
		}
		match.Hashes = append(match.Hashes, index.Hash(slot, key...))
	}
	slices.Sort(match.Hashes)
	return match
}

// A filterLookup is the lookup of a Filter in one snapshot, which a scan lists a window at a time.
type filterLookup struct {
	v      *stream.Snapshot
	lookup *index.Lookup
}

func (f *Filter) lookupIn(v *stream.Snapshot) *index.Lookup {
	if last := f.lookup.Load(); last != nil && last.v == v {
		return last.lookup
	}
	lookup := indexLookup(v, f.t)
	if lookup != nil {
		f.lookup.Store(&filterLookup{v: v, lookup: lookup})
	}
	return lookup
}

// WindowEnd returns where the first n segments of [from, to) end that neither times nor the index rule out.
func (f *Filter) WindowEnd(v *stream.Snapshot, from, to stream.Seq, n int) stream.Seq {
	first, last := f.t.times()
	filter := index.Filter{First: first, Last: last, Lookup: f.lookupIn(v), Uncounted: true}
	for p, err := range streamAPI.Snapshots().PartsWhere(v, from, to, filter, nil) {
		n--
		if err == nil && n <= 0 {
			return p.End
		}
	}
	return to
}
