package fix

import (
	"hash/maphash"
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// A stored record never changes. So if a new rule reads the report of a stored fill otherwise, the report becomes an
// amendment of that fill: a correction if the rule gives the missing price, a bust if the fill is a duplicate, and a
// correction with the same values if the rule shows that a marked fill is none.

// amend admits a report as an amendment of its own stored record, unless the stream has that amendment.
func (h *History) amend(d *tradingDay, rec []byte, r *Report, c Change) Verdict {
	c.amends = true
	h.change(rec, r, c)
	hashed := h.hash(rec)
	if known := d.executions.oldest(hashed.identity); known != nil {
		return known.verdict()
	}
	d.executions.add(new(h.executionOf(rec, &hashed)))
	d.changed = true
	return First
}

// givesPrice reports whether a report has the price that the stored record of its fill lacks.
func (h *History) givesPrice(d *tradingDay, rec []byte, r *Report, e *execution) bool {
	if !d.hasUnpriced || !h.isFill(rec) || r.Status || h.hasMark(rec, fixrecord.Unpriced) {
		return false
	}
	s, isUnpriced := repeatSearch{Report: r, reported: e}, false
	for _, i := range d.executions.candidates(e) {
		known := d.executions.at(i)
		if known.values == e.values {
			return false
		}
		isUnpriced = isUnpriced || (known.stored && known.unpriced && s.agrees(known))
	}
	return isUnpriced
}

// settlement returns the amendment by which the rules decide whether a stored fill is a duplicate, or nil.
func (h *History) settlement(d *tradingDay, rec []byte, r *Report, hashed *hashes) (*Change, error) {
	rules := r.habits
	hasRule := len(rules.pairings) > 0 || rules.confirms || rules.trustsIDs || rules.uniqueIDs || rules.dailyIDs
	if !hasRule || !h.isFill(rec) || r.Status || !h.holdsDoubts() {
		return nil, nil
	}
	var e execution
	h.describe(&e, rec, r, hashed)
	t := h.tradeOf(rec, hashed, &e)
	own := h.find(d, byExecAndTime, t, 0, func(o *trade) bool {
		return !o.isCopy && o.sharesChannel(&t) && agree(o.client, t.client) && agree(o.cumQty, t.cumQty)
	})
	if own == nil {
		return nil, nil
	}
	own.cumQty = t.cumQty
	bust := &Change{set: shapes.FlagBust | fixrecord.Doubted}
	if original := h.storedOriginal(d, r, own); original != nil {
		bust.original = string(d.trades.id(original))
		if original.session == own.session && original.form.isCapture() == own.form.isCapture() {
			bust.set |= fixrecord.Confirms
		}
		h.pair(original, own)
		return bust, nil
	}
	if !own.isMarked {
		return nil, nil
	}
	judged := *r
	judged.mayBeDuplicate = false
	other, err := h.onOtherDay(d, rec, &repeatSearch{Report: &judged, reported: &e, perDay: h.perDay})
	switch {
	case other != nil && rules.uniqueIDs && !other.doubted:
		bust.set |= fixrecord.Confirms
		return bust, nil
	case other == nil && err == nil && h.isDistinct(d, &judged, hashed, own):
		return &Change{set: shapes.FlagCorrect | fixrecord.Confirms}, nil
	}
	return nil, err
}

// isDistinct reports whether the rules leave nothing that a marked fill resembles.
func (h *History) isDistinct(d *tradingDay, r *Report, hashed *hashes, own *trade) bool {
	hasRule := r.habits.dailyIDs || slices.ContainsFunc(d.trades.sessions, func(other uint32) bool {
		return h.link(own.session, other).sign != ""
	})
	stored := d.stored.Find(hashed.order)
	isAmended := stored != nil && stored.amended // a correction could undo that
	if !hasRule || isAmended || d.executions.isShared(hashed.identity) {
		return false
	}
	d.routesOf(own.session).sampled = 0
	s := copySearch{History: h, day: d, fill: *own, report: r, hasRoom: true}
	s.underOtherName()
	s.noteResemblances()
	h.sample(d, own, r)
	return !r.mayBeDuplicate
}

// storedOriginal returns the earlier fill of the day that a rule makes the original of a stored one, or nil.
func (h *History) storedOriginal(d *tradingDay, r *Report, own *trade) *trade {
	counts := func(o *trade) bool { return !o.isCopy && o.idStart < own.idStart }
	if r.habits.trustsIDs && own.isMarked {
		found := h.find(d, byExec, *own, 0, func(o *trade) bool { return counts(o) && o.sharesChannel(own) })
		if found != nil {
			return found
		}
	}
	if r.habits.confirms && own.order != 0 {
		// A record lacks the CumQty, so only the fills whose reports have come again are compared.
		found := h.find(d, byOrder, *own, own.form, func(o *trade) bool {
			return counts(o) && o.session == own.session && same(o.cumQty, own.cumQty)
		})
		if found != nil {
			return found
		}
	}
	if len(h.pairings) == 0 {
		return nil
	}
	s := copySearch{History: h, day: d, fill: *own, hasRoom: true, report: &Report{Timed: r.Timed, habits: &habits{}}}
	if found := s.original(); found != nil && counts(found) && s.linkTo(found).sign != "" {
		return found
	}
	return nil
}

// addWithdrawal makes a copy of the trade that a stored bust has withdrawn, so that no further fill is paired with it.
func (h *History) addWithdrawal(d *tradingDay, rec []byte, hashed *hashes, e *execution) {
	t := h.tradeOf(rec, hashed, e)
	t.exec = maphash.Bytes(h.seed, idOf(&h.ref, rec))
	var latest *trade
	h.find(d, byExecAndTime, t, 0, func(o *trade) bool {
		if !o.isCopy && o.sharesChannel(&t) {
			latest = o
		}
		return false
	})
	if latest == nil {
		return
	}
	original := idOf(&h.prior, rec)
	latest.isCopy, latest.idStart, latest.idSize = true, uint32(len(d.trades.ids)), uint8(len(original))
	d.trades.ids = append(d.trades.ids, original...)
}
