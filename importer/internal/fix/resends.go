package fix

import (
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// resendDays is how many days after its original a resend with a new time is recognized. It covers a long weekend.
const resendDays = 7

const otherDay = "fills with the IDs and values of one on another day"

// onOtherDay returns the execution that a report repeats under the time of another day, or nil. The resend may have
// come first. It may evict days.
func (h *History) onOtherDay(today *tradingDay, rec []byte, s *repeatSearch) (*execution, error) {
	if s.habits.dailyIDs {
		return nil, nil
	}
	if e := h.repeatedIn(&today.late, s, func(*execution) bool { return true }); e != nil {
		return e, nil
	}
	isTrade := s.Kind == shapes.Execute
	certain := s.MayBeOld || isTrade && (s.habits.uniqueIDs || s.Status && s.OwnID)
	if certain || s.UnsureDay && isTrade {
		if err := h.usePrevious(today, rec); err != nil {
			return nil, err
		}
		today.hasUnsure = true
	}
	for _, other := range h.days {
		if other == today || !certain && !s.UnsureDay && !other.hasUnsure {
			continue
		}
		isPrevious := other.day < today.day && other.day >= today.previous[uint32(h.get(rec, &h.session))]
		isSoonAfter := other.day > today.day && other.day <= today.day.Add(resendDays)
		e := h.repeatedIn(&other.executions, s, func(known *execution) bool {
			return isPrevious && certain || isSoonAfter && (known.late || s.habits.uniqueIDs)
		})
		if e != nil {
			return e, nil
		}
	}
	return nil, nil
}

// repeatedIn returns the execution of another day that a report repeats, or nil. IDs may begin again each day, so
// beside the time nothing may differ, unless a rule says that they do not.
func (h *History) repeatedIn(all *executions, s *repeatSearch, mayRepeat func(*execution) bool) *execution {
	candidates := all.candidates(s.reported)
	if len(candidates) == 0 {
		return nil
	}
	timeless := *s.reported
	timeless.timed = false
	across := repeatSearch{Report: s.Report, reported: &timeless, perDay: h.perDay}
	i, like := across.best(all, candidates)
	isProven := like != unlike && (across.agrees(all.at(i)) || s.habits.uniqueIDs || s.Status)
	if isProven && mayRepeat(all.at(i)) {
		across.claim(all, i)
		return all.at(i)
	}
	mayBeResent := func(i int32) bool {
		known := all.at(i)
		mayHaveNewTime := !s.reported.timed || s.reported.rebuilt || !known.timed || known.rebuilt
		return known.values == timeless.values && mayHaveNewTime && (s.Resent || across.agrees(known))
	}
	isFill := s.Kind == shapes.Execute && s.Flags&amendmentFlags == 0 && !s.Status
	if isFill && !s.isDated && slices.ContainsFunc(candidates, mayBeResent) {
		s.mayBeDuplicate = true
		h.notes.add(otherDay, "if they are resends with a new time, "+
			settling(fixrecord.CauseDuplicates, s.habits.sender, "unique-ids"))
	}
	return nil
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
		if slices.Contains(d.trades.sessions, session) || back == 1 && d.trades.count == 0 && d.executions.count > 0 {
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
