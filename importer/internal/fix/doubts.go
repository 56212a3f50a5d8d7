package fix

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// An import does not stop for a doubt, and stores it for the queries, whose rows are then incomplete. A doubt about one
// record is a mark in its flags. Any other is an entry of the Memory, with the symbol and the day that it concerns.

// holdsDoubts reports whether the field flags has room for fixrecord.Doubted.
func (l *Layout) holdsDoubts() bool { return l.holdsCopies() && l.flags.Kind != schema.I32 }

func (l *Layout) hasMark(rec []byte, mark int64) bool { return l.get(rec, &l.flags)&mark == mark }

func (l *Layout) dayText(rec []byte) string { return fmt.Sprint(l.get(rec, &l.day)) }

// causeOf returns the cause that a mark stands for.
func causeOf(mark int64) string {
	switch mark {
	case fixrecord.Unpriced:
		return fixrecord.CausePrices
	case fixrecord.Duplicate:
		return fixrecord.CauseDuplicates
	}
	return fixrecord.CauseMemos
}

// doubt remembers a doubt. other is a further symbol that it concerns if the first has fills.
func (m *Memory) doubt(cause, symbol, day, other string) error {
	if len(fixrecord.Entry(fixrecord.DoubtEntry, cause, symbol, day, other)) > entryMax {
		symbol, other = "", "" // so it concerns all
	}
	return m.add(fixrecord.DoubtEntry, cause, symbol, day, other)
}

// settle ends the doubts of a cause on a day, if there are any.
func (m *Memory) settle(cause, day string) error {
	if day == "" || !m.doubted[[2]string{cause, day}] {
		return nil
	}
	return m.add(fixrecord.AcceptEntry, cause, day)
}

// allowMarks makes queries look for marks.
func (m *Memory) allowMarks() error { return m.add(fixrecord.MarksEntry, "31") }

// settling returns the end of a note about a stored doubt. rule is the one that reads the reports otherwise, or "".
func settling(cause, sender, rule string) string {
	accept := fmt.Sprintf(`if what is stored is right, the rule "accept %s" completes the results`, cause)
	if rule == "" {
		return accept
	}
	return "import with --again, and " + advice(sender, rule) + "; " + accept
}

var causes = []string{fixrecord.CauseDuplicates, fixrecord.CausePrices, fixrecord.CauseMemos, fixrecord.CauseRepeats,
	fixrecord.CauseInstruments, fixrecord.CauseLegs, fixrecord.CauseFees, fixrecord.CauseUnmapped,
	fixrecord.CauseUnreadable, fixrecord.CauseRejected, fixrecord.CauseMissing}

// addAcceptance adds a rule such as "accept prices 20261012".
func (r *Rules) addAcceptance(sender, argument string) error {
	cause, scope, _ := strings.Cut(argument, " ")
	if sender != "" {
		return errors.New("it applies to the whole stream: leave out from")
	}
	if !slices.Contains(causes, cause) && !strings.HasPrefix(cause, "35=") {
		return fmt.Errorf("write accept and one of %s or 35=TYPE; a day or a symbol may follow",
			strings.Join(causes, ", "))
	}
	r.accepted = append(r.accepted, [2]string{cause, scope})
	return nil
}

// Accept makes the stream remember the doubts that rules settle.
func (m *Memory) Accept(rules *Rules) error {
	for _, accepted := range rules.accepted {
		if err := m.add(fixrecord.AcceptEntry, accepted[0], accepted[1]); err != nil {
			return err
		}
	}
	return nil
}

// markDoubts stores the doubts that a Mapper has about a finished record.
func (p *Mapper) markDoubts(rec []byte, m *Message, r *Report) error {
	isTrade := r.Kind == shapes.Execute && r.Flags&shapes.FlagBust == 0
	if r.Emptied {
		p.Notes.add("corrections with a LastQty of 0", "they are stored as busts")
	}
	if isTrade && m.hasUnsureSide {
		p.Notes.add("sales of a multileg instrument that have their legs in one report",
			"each LegSide (624) counts as it is written; "+settling(fixrecord.CauseLegs, "", ""))
		if err := p.memory.doubt(fixrecord.CauseLegs, p.symbolIn(rec), p.dayText(rec), ""); err != nil {
			return err
		}
	}
	// A CumQty shows whether an unclear report is a trade, and queries compare that.
	isUnclear := r.Unclear && !r.HasCumQty && r.Flags&fixrecord.Capture == 0
	switch {
	case isTrade && m.hasUnsurePrice:
		return p.mark(rec, r, fixrecord.Unpriced)
	case r.Kind != shapes.Memo || r.Status:
	case m.hasUncountedLegs:
		return p.mark(rec, r, fixrecord.OfOrder)
	case isUnclear:
		p.Notes.add("reports that have a LastQty but not the ExecType of a trade",
			"they are stored as memos; "+settling(fixrecord.CauseMemos, "", ""))
		return p.mark(rec, r, fixrecord.Doubted)
	}
	return nil
}

func (p *Mapper) symbolIn(rec []byte) string {
	if code := p.get(rec, &p.sym); code != 0 {
		return p.symbolOf(uint64(code))
	}
	return ""
}

func (p *Mapper) mark(rec []byte, r *Report, mark int64) error {
	if !p.holdsDoubts() {
		return p.memory.doubt(causeOf(mark), p.symbolIn(rec), p.dayText(rec), "")
	}
	if err := p.memory.allowMarks(); err != nil {
		return err
	}
	r.Flags |= uint32(mark)
	return p.schema.PutBits(rec, p.flags.Index, p.get(rec, &p.flags)|mark)
}

// mark stores a doubt with a record that the History is about to admit.
func (h *History) mark(rec []byte, r *Report, mark int64) {
	if !h.holdsDoubts() {
		h.doubtDay(rec, r, causeOf(mark))
		return
	}
	h.failure = errors.Join(h.failure, r.memory.allowMarks())
	h.change(rec, r, Change{set: mark})
}

// doubtDay stores a doubt about the symbol and the day of a record. Admit returns a failure.
func (h *History) doubtDay(rec []byte, r *Report, cause string) {
	symbol := h.stream.Symbol(uint32(h.get(rec, &h.sym)))
	h.failure = errors.Join(h.failure, r.memory.doubt(cause, symbol, h.dayText(rec), ""))
}
