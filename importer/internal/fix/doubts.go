package fix

import (
	"fmt"

	"example.com/ledger/shapes"
)

// Doubts collects the signs that the records do not count all trades of a log in the way that the user expects. None of
// them is an error, because each also occurs in logs that are read correctly. The zero value is ready to use.
type Doubts struct {
	unread  int // messages of other types that may hold trades
	unclear int // reports with an ExecType that may be a trade
	emptied int // corrections to a quantity of 0

	// securities has the SecurityID of the fills of each symbol.
	securities map[int64]string
	shared     string // a symbol that has several
}

// Skip takes note of a message that gives no record.
func (d *Doubts) Skip(m *Message) {
	if kind := string(m.Type()); kind == "AE" || kind == "n" {
		d.unread++
	}
}

// See takes note of a report and its record.
func (d *Doubts) See(l *Layout, rec []byte, m *Message, r *Report) {
	if r.Unclear {
		d.unclear++
	}
	if r.Emptied {
		d.emptied++
	}
	if r.Kind != shapes.Execute || !m.has(securityID) || d.shared != "" {
		return
	}
	sym := l.get(rec, &l.sym)
	known, ok := d.securities[sym]
	if ok && known != string(m.value(securityID)) {
		d.shared = fmt.Sprintf("%.40q has %.40q and %.40q", m.value(symbol), known, m.value(securityID))
	}
	if ok {
		return
	}
	if d.securities == nil {
		d.securities = map[int64]string{}
	}
	d.securities[sym] = string(m.value(securityID))
}

// Notes returns a note for each kind of doubt.
func (d *Doubts) Notes() []string {
	var notes []string
	if d.unread > 0 {
		notes = append(notes, fmt.Sprintf("trade capture reports (35=AE) and wrapped messages (35=n) are not read, "+
			"and may hold trades: %d", d.unread))
	}
	if d.unclear > 0 {
		notes = append(notes, fmt.Sprintf("reports that have a LastQty but not the ExecType of a trade: %d; "+
			"they are stored as memos", d.unclear))
	}
	if d.emptied > 0 {
		notes = append(notes, fmt.Sprintf("corrections with a LastQty of 0: %d; they are stored as busts", d.emptied))
	}
	if d.shared != "" {
		notes = append(notes, "a symbol has several SecurityIDs: "+d.shared+
			"; if those are different instruments, import into a new stream with --map sym=55+48")
	}
	return notes
}
