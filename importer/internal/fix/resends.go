package fix

import (
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// resendDays is how many days after its original a resend with a new time is recognized. It covers a long weekend.
const resendDays = 7

const otherDay = "fills with the IDs and values of one on another day"

// onOtherDay returns the execution that a report repeats under the time of another day, or nil. The resend may have
// come first. It may evict days.
func (h *History) onOtherDay(today *tradingDay, rec []byte, r *Report, hashed *hashes) (*execution, error) {
	if e := today.late.find(hashed.identity); e != nil && e.Values == hashed.values {
		return e, nil
	}
	isTrade := r.Kind == shapes.Execute
	certain := r.MayBeOld || isTrade && (r.habits.uniqueIDs || r.Status && r.OwnID)
	if certain || r.UnsureDay && isTrade {
		if err := h.usePrevious(today, rec); err != nil {
			return nil, err
		}
		today.hasUnsure = true
	}
	for _, other := range h.days {
		if other == today || !certain && !r.UnsureDay && !other.hasUnsure {
			continue
		}
		e := other.executions.find(hashed.identity)
		switch {
		case e == nil || e.Values != hashed.values:
		case other.day < today.day && other.day >= today.previous[uint32(h.get(rec, &h.session))] && certain,
			other.day > today.day && other.day <= today.day.Add(resendDays) && (e.Late || r.habits.uniqueIDs):
			return e, nil
		case isTrade && !r.Status && !h.doubts.again(otherDay):
			h.doubts.add(otherDay, "both count, so if they are resends with a new time, use a new stream and "+
				advice(r.habits.sender, "unique-ids"))
		}
	}
	return nil, nil
}

// usePrevious brings the last earlier day with fills of a record's session into memory, beside today.
func (h *History) usePrevious(today *tradingDay, rec []byte) error {
	session, ts := uint32(h.get(rec, &h.session)), schema.Time(rec)
	if day, known := today.previous[session]; known {
		if !slices.ContainsFunc(h.days, func(d *tradingDay) bool { return d.day == day }) {
			h.daysMax = max(h.daysMax, min(len(today.previous), resendDays)+1)
		}
		_, err := h.useBeside(today, day, ts)
		return err
	}
	for back := 1; back <= resendDays; back++ {
		d, err := h.useBeside(today, today.day.Add(-back), ts)
		if err != nil {
			return err
		}
		today.previous[session] = d.day
		if slices.Contains(d.trades.sessions, session) || back == 1 && d.trades.count == 0 && d.executions.used > 0 {
			break
		}
	}
	return nil
}

// useBeside is use that leaves today in first place.
func (h *History) useBeside(today *tradingDay, day Day, ts int64) (*tradingDay, error) {
	d, err := h.use(day, ts)
	if err != nil {
		return nil, err
	}
	_, err = h.use(today.day, ts)
	return d, err
}
