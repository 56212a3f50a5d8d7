package orders

import (
	"encoding/binary"
	"iter"
	"math"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/shapes"
)

// A Doubt is an order whose stored fills are not known to be those that have happened.
type Doubt struct {
	ID              ID
	First           Place // of the order's records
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
func (t *Table) Doubts(sought map[string]bool) iter.Seq[Doubt] {
	isSought := t.ordersWith(sought)
	return func(yield func(Doubt) bool) {
		for s := range t.all {
			reason, lacking := t.settleChecked(s)
			isExplained := t.IsReports && s.continuesUnnamedOrder(lacking)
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
func (t *Table) ordersWith(ids map[string]bool) func(*orderState) bool {
	hasID := make([]bool, t.count+1)
	t.eachOwnedName(func(table int, id ID, s *orderState) {
		hasID[s.number] = hasID[s.number] || (table == OrderIDs && ids[t.ids.KeyOf(id)])
	})
	return func(s *orderState) bool {
		return t.HoldsStates || hasID[s.number] || (s.order != 0 && ids[t.ids.KeyOf(s.order)])
	}
}

// AddFurtherIDs adds the IDs under which the sought orders may have further records, and reports whether any is new.
func (t *Table) AddFurtherIDs(c *Candidates, sought map[string]bool) bool {
	if t.HoldsStates {
		before := len(c.Names[OrderIDs])
		t.AddMentioned(c, OrderIDs)
		return len(c.Names[OrderIDs]) > before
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
func (t *Table) settleChecked(s *orderState) (reason string, lacking int64) {
	stored := s.filled
	if s.more != nil {
		stored += max(s.more.captured.filled, s.more.copied.filled)
	}
	t.settle(s, math.MaxUint32)
	switch {
	case t.HoldsStates && s.more.fills.hasStrayBust:
		return "bust without its fill", 0
	case s.notes&noteSurplus != 0 && s.filled < stored:
		return noteSurplus.text(), 0
	case s.notes&noteUnstored != 0 && s.filled > stored:
		return noteUnstored.text(), s.filled - stored
	case t.HoldsStates && s.more.fills.hasUnsureRepeat:
		return "repeat or reused ID", 0
	}
	return "", 0
}

// continuesUnnamedOrder reports whether an order began as the replacement of one that its report does not name, and had
// the lacking quantity then. Those fills are stored under the earlier ID.
func (s *orderState) continuesUnnamedOrder(lacking int64) bool {
	return !s.hasStart && s.more != nil && s.more.skipped == 0 && lacking > 0 && lacking <= s.more.replacedAfter
}

// Key is Names.KeyOf for the words of an ID.
func Key(id []uint64) string {
	var key []byte
	for _, word := range id {
		key = binary.LittleEndian.AppendUint64(key, word)
	}
	return string(key)
}

// Suspects have a bit for the ID of each suspect. Other IDs may share such a bit.
type Suspects []uint64

func (set Suspects) bitOf(id []uint64) (word *uint64, mask uint64) {
	var hash uint64
	for _, w := range id {
		hash = keytable.Hash(hash ^ w)
	}
	return &set[hash>>6%uint64(len(set))], 1 << (hash % 64)
}

// mayHave reports whether an ID may be that of a suspect. Without a screen, the set is nil, and any ID may.
func (set Suspects) mayHave(id []uint64) bool {
	if set == nil {
		return true
	}
	word, mask := set.bitOf(id)
	return *word&mask != 0
}

// Add makes an ID that of a suspect.
func (set Suspects) Add(id []uint64) {
	word, mask := set.bitOf(id)
	*word |= mask
}
