package fix

import "fmt"

// samplesMax is how many fills of a day the later ones are compared with. A sample stays in the processor's cache, and
// is enough to notice a second copy of a whole session.
const samplesMax = 1024

// twins counts the fills that are kept although an earlier one has their ExecID and values. They may be two trades, so
// only the user can tell.
type twins struct {
	otherOrder int // or another session
	otherDay   int
}

// sample adds a fill to the sample of its day, and reports whether that has it under another session or OrderID.
func (d *tradingDay) sample(fill hashes) bool {
	key := fill.event ^ uint64(fill.values)
	if order := d.samples.find(key); order != nil {
		return *order != fill.order
	}
	if d.samples.used < samplesMax {
		order, _ := d.samples.put(key)
		*order = fill.order
	}
	return false
}

// see compares a fill that is the first of its execution on days[0].
func (t *twins) see(fill hashes, r *Report, days []*tradingDay) {
	today := days[0]
	if today.sample(fill) {
		t.otherOrder++
	}
	today.hasUnsure = today.hasUnsure || r.UnsureDay
	for _, other := range days[1:] {
		if !r.UnsureDay && !other.hasUnsure {
			continue
		}
		if e := other.executions.find(fill.identity); e != nil && e.Values == fill.values {
			t.otherDay++
		}
	}
}

func (t *twins) notes() []string {
	var notes []string
	if t.otherOrder > 0 {
		notes = append(notes, fmt.Sprintf("fills with the ExecID and values of one in another session or order: "+
			"at least %d; both count, so if one session is a copy of another, import only one, as in --only 49=VENUE",
			t.otherOrder))
	}
	if t.otherDay > 0 {
		notes = append(notes, fmt.Sprintf("fills with the IDs and values of one on another day: %d; both count, but "+
			"one may be a resend with a new time", t.otherDay))
	}
	return notes
}
