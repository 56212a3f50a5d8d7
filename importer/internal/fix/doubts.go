package fix

import (
	"fmt"

	"example.com/ledger/internal/format/fixrecord"
)

// doubtsMax bounds the kinds of doubt, some of which have a message type in their name.
const doubtsMax = 128

// aboutsMax bounds the notes of one subject.
const aboutsMax = 8

// Doubts collects the signs that the records do not count all trades of a log in the way that the user expects. None of
// them is an error, because each also occurs in logs that are read correctly. The zero value is ready to use, and a nil
// pointer discards them.
type Doubts struct {
	all    []doubt
	worths map[string]worth // by symbol
}

type doubt struct {
	subject string
	about   string // such as two sessions, if each needs its own remedy
	detail  string // of the first case
	count   int
}

// again counts a further case of a subject, if it has had one. That spares the caller the detail.
func (d *Doubts) again(subject string) bool { return d.againFor(subject, "") }

// againFor is again for a subject that has a note for each thing that it is about.
// The last of aboutsMax notes counts the rest.
func (d *Doubts) againFor(subject, about string) bool {
	if d == nil {
		return true
	}
	abouts := 0
	for i := range d.all {
		if d.all[i].subject != subject {
			continue
		}
		abouts++
		if d.all[i].about == about || abouts == aboutsMax {
			d.all[i].count++
			return true
		}
	}
	return false
}

func (d *Doubts) add(subject, detail string) { d.addFor(subject, "", detail) }

func (d *Doubts) addFor(subject, about, detail string) {
	if !d.againFor(subject, about) && len(d.all) < doubtsMax {
		d.all = append(d.all, doubt{subject, about, detail, 1})
	}
}

// see takes note of a report that gives a record.
func (d *Doubts) see(m *Message, r *Report) {
	if r.Unclear {
		d.add("reports that have a LastQty but not the ExecType of a trade",
			"they are stored as memos; if they are trades, book them separately")
	}
	if m.unusual && hasFactor(m) && !isZero(m.value(lastQty)) {
		d.add("fills with a Factor (228)", "their cost lacks it; multiply the price_factor in --instruments by it")
	}
	if r.Emptied {
		d.add("corrections with a LastQty of 0", "they are stored as busts, so check that their trades are void")
	}
	if r.Flags&fixrecord.Capture != 0 && m.char(execType) == 'F' && !m.has(side) {
		d.add("trade capture reports without a side", "they change no position, so book them separately")
	}
}

func hasFactor(m *Message) bool {
	return !isZero(m.value(factor)) && string(trimDecimal(m.value(factor))) != "1"
}

// Notes returns a note for each kind of doubt.
func (d *Doubts) Notes() []string {
	var notes []string
	for _, each := range d.all {
		notes = append(notes, fmt.Sprintf("%s: %d; %s", each.subject, each.count, each.detail))
	}
	return notes
}
