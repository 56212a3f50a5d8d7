package query

import (
	"encoding/binary"
	"iter"
	"math"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/shapes"
)

// A Doubt is an order whose stored fills are not known to be those that have happened.
type Doubt struct {
	ID              nameID
	First           orderPlace // of the order's records
	Reason          string
	Lacking         int64 // the quantity of the missing fills, or 0 if the fills have another fault
	Account, Symbol int64
	Side            shapes.Side
	Entry, Last     int64 // times
	HasStart        bool
	HasNamesake     bool
	IsSelected      bool
}

// Doubts settles all orders. It yields those with some OrderIDs whose fills disagree with their totals. The table must
// keep its history.
func (t *orderTable) Doubts(sought map[string]bool) iter.Seq[Doubt] {
	isSought := t.ordersWith(sought)
	return func(yield func(Doubt) bool) {
		for s := range t.all {
			reason, lacking := t.settleChecked(s)
			isExplained := t.isReports && s.continuesUnnamedOrder(lacking)
			if reason == "" || s.order == 0 || !isSought(s) || isExplained {
				continue
			}
			d := Doubt{ID: s.order, First: t.firsts[s.number], Reason: reason, Lacking: lacking, Account: s.account,
				Symbol: s.sym, Side: s.side, Entry: s.entry, Last: s.lastEvent, HasStart: s.hasStart,
				HasNamesake: s.notes&noteNamesake != 0, IsSelected: s.isSelected}
			if !yield(d) {
				return
			}
		}
	}
}

// ordersWith returns a test for the orders that have one of some OrderIDs, or have had one. States are linked only by
// such IDs, so every order of their replay passes.
func (t *orderTable) ordersWith(ids map[string]bool) func(*orderState) bool {
	hasID := make([]bool, t.count+1)
	t.eachOwnedName(func(table int, id nameID, s *orderState) {
		hasID[s.number] = hasID[s.number] || (table == ofIDs && ids[t.ids.keyOf(id)])
	})
	return func(s *orderState) bool {
		return t.holdsStates || hasID[s.number] || (s.order != 0 && ids[t.ids.keyOf(s.order)])
	}
}

// addFurtherIDs adds the IDs under which the sought orders may have further records, and reports whether any is new.
func (t *orderTable) addFurtherIDs(c *candidates, sought map[string]bool) bool {
	if t.holdsStates {
		before := len(c.names[ofIDs])
		t.addMentioned(c, ofIDs)
		return len(c.names[ofIDs]) > before
	}
	isSought := t.ordersWith(sought)
	disagrees := make([]bool, t.count+1)
	for s := range t.all {
		reason, _ := t.settleChecked(t.copyOf(s))
		disagrees[s.number] = reason != "" && isSought(s)
	}
	return c.addNames(t, func(s *orderState) bool { return disagrees[s.number] })
}

// settleChecked settles an order. It returns why its fills are in doubt, or "", and the quantity that they lack.
func (t *orderTable) settleChecked(s *orderState) (reason string, lacking int64) {
	stored := s.filled
	if s.more != nil {
		stored += max(s.more.captured.filled, s.more.copied.filled)
	}
	t.settle(s, math.MaxUint32)
	switch {
	case t.holdsStates && s.more.fills.hasStrayBust:
		return "bust without its fill", 0
	case s.notes&noteSurplus != 0 && s.filled < stored:
		return noteSurplus.text(), 0
	case s.notes&noteUnstored != 0 && s.filled > stored:
		return noteUnstored.text(), s.filled - stored
	case t.holdsStates && s.more.fills.hasUnsureRepeat:
		return "repeat or reused ID", 0
	}
	return "", 0
}

// continuesUnnamedOrder reports whether an order began as the replacement of one that its report does not name, and had
// the lacking quantity then. Those fills are stored under the earlier ID.
func (s *orderState) continuesUnnamedOrder(lacking int64) bool {
	return !s.hasStart && s.more != nil && s.more.skipped == 0 && lacking > 0 && lacking <= s.more.replacedAfter
}

// keyOfWords is nameTable.keyOf for the words of an ID.
func keyOfWords(id []uint64) string {
	var key []byte
	for _, word := range id {
		key = binary.LittleEndian.AppendUint64(key, word)
	}
	return string(key)
}

// A suspectSet has a bit for the ID of each suspect. Other IDs may share such a bit.
type suspectSet []uint64

func (set suspectSet) bitOf(id []uint64) (word *uint64, mask uint64) {
	var hash uint64
	for _, w := range id {
		hash = keytable.Hash(hash ^ w)
	}
	return &set[hash>>6%uint64(len(set))], 1 << (hash % 64)
}

// mayHave reports whether an ID may be that of a suspect. Without a screen, the set is nil, and any ID may.
func (set suspectSet) mayHave(id []uint64) bool {
	if set == nil {
		return true
	}
	word, mask := set.bitOf(id)
	return *word&mask != 0
}

// Add makes an ID that of a suspect.
func (set suspectSet) Add(id []uint64) {
	word, mask := set.bitOf(id)
	*word |= mask
}
