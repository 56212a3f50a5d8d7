package orders

import "example.com/ledger/shapes"

// At some venues a busted quantity works again, and at others it is gone. The record of a bust has no LeavesQty, so an
// order without a later report does not tell which. The other orders of its session do: their next LeavesQty after a
// bust either includes the quantity or lacks it.

// A BustHabit is what the orders of a session have shown.
type BustHabit struct{ returns, keeps bool }

// settleBustedRests corrects the open quantity of the settled orders that no report has followed since a bust.
func (t *Table) settleBustedRests(learn func() (map[int64]BustHabit, error)) error {
	for s := range t.all {
		if s.notes&noteReopened == 0 || s.more == nil {
			continue
		}
		habits, err := learn()
		if err != nil {
			return err
		}
		busted := s.bustedSince(Moment{s.decided, s.last})
		if s.left > busted { // a rest was open before the busts, so the order had not ended
			s.notes &^= noteReopened
		}
		switch habit := habits[s.source]; {
		case habit.keeps && habit.returns:
			s.unsure |= unsureStatus
		case habit.keeps:
			s.left = max(0, s.left-busted)
			s.notes &^= noteReopened
			if s.left == 0 {
				s.ending, s.unsure = shapes.Cancel, 0
			}
		}
	}
	return nil
}

// bustedSince returns the quantity by which busts and corrections have reduced the order's fills after a report.
func (s *orderState) bustedSince(report Moment) (busted int64) {
	for _, fill := range s.more.amended {
		if !fill.net.precedes(report) {
			_, most := fill.at(report)
			busted += max(0, most-fill.net.Qty)
		}
	}
	return busted
}

// AddBustHabits adds what the orders with some IDs show to the habits of their sessions.
func (t *Table) AddBustHabits(habits map[int64]BustHabit, ids map[string]bool) {
	isSought := t.ordersWith(ids)
	for s := range t.all {
		if s.more == nil || s.notes&flagLeaves == 0 || !s.hasStart || !isSought(s) {
			continue
		}
		busted := int64(0)
		for _, fill := range s.more.amended {
			if fill.net.precedes(s.more.leavesAt) {
				busted += max(0, fill.qty-fill.net.Qty)
			}
		}
		habit := habits[s.source]
		habit.returns = habit.returns || (busted > 0 && s.more.beyond == 0)
		habit.keeps = habit.keeps || (busted > 0 && s.more.beyond == -busted)
		habits[s.source] = habit
	}
}
