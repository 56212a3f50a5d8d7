package orders

import "example.com/ledger/internal/base/keytable"

// noteNamesakes adds a note to an open order and to any other order with the same OrderID, account, symbol and side.
// The two may really be one order that continued in another session or on another day.
func (t *Table) noteNamesakes() error {
	isSecondPass := t.forgetting != nil && t.forgetting.candidates != nil
	isOpen := func(s *orderState) bool {
		_, open := s.status()
		return open > 0 && (!isSecondPass || s.isCandidate())
	}
	mem := t.mem.Step()
	defer mem.Reset()
	open := keytable.NewSingle(t.ids.Words, []uint64{0}, mem)
	for s := range t.all {
		if s.order != 0 && isOpen(s) {
			value, _, err := open.Insert(t.ids.WordsOf(s.order))
			if err != nil {
				return err
			}
			value[0] = uint64(s.number)
		}
	}
	for s := range t.all {
		if s.order == 0 {
			continue
		}
		if value, found := open.Find(t.ids.WordsOf(s.order)); found {
			other := t.states.At(uint32(value[0]))
			agrees := !differ(s.sym, other.sym) && !differ(s.account, other.account) && s.side == other.side
			if other != s && agrees && (s.last >= other.entry || isOpen(s)) {
				s.notes |= noteNamesake
				other.notes |= noteNamesake
			}
		}
	}
	return nil
}
