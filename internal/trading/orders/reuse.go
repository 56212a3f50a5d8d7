package orders

// This file lets one table replay many small sets of records, one after another.

// Reset prepares a table that evicts nothing for another replay. As with Clear, the IDs keep their numbers.
func (t *Table) Reset() {
	t.Clear()
	t.firsts, t.strays, t.clears, t.fillCounts = t.firsts[:1], t.strays[:0], nil, fillCounts{}
	t.today, t.hasUsedToday, t.hasReusedOrderID = 0, false, false
	if t.Edits != nil {
		t.Edits.Omitted, t.Edits.Busts = t.Edits.Omitted[:0], t.Edits.Busts[:0]
	}
}

// HasDoubts reports whether the fills of any order disagree with its totals. Unlike Doubts, it settles no order.
func (t *Table) HasDoubts() bool {
	for s := range t.all {
		if reason, _ := t.settleChecked(t.copyOf(s)); reason != "" {
			return true
		}
	}
	return false
}

// AllWithFirsts is All with the first record of each order. The table must keep its history.
func (t *Table) AllWithFirsts(yield func(Place, *Row) bool) {
	for s := range t.all {
		if s.isSelected && !yield(t.firsts[s.number], t.describe(&t.preview.row, s)) {
			return
		}
	}
}

// ExpireTimes yields the session and the ExpireTime, in Unix seconds, of each order that has one.
func (t *Table) ExpireTimes(yield func(session, second int64) bool) {
	for s := range t.all {
		if s.more != nil && s.more.expiresAt != 0 && !yield(s.source, int64(s.more.expiresAt)) {
			return
		}
	}
}
