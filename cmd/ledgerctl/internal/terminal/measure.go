package terminal

import (
	"strings"

	"github.com/jedib0t/go-pretty/v6/text"

	"example.com/ledger/internal/text/listing"
)

// Text up to this width, or with at most so many words, may be a name such as "BRK B". It is not wrapped at its spaces.
const (
	nameWidth = 24
	nameWords = 3
)

// A measure describes all cells that a column has had. It only grows, so a long table changes its layout seldom.
type measure struct {
	hasValue bool
	width    int // of the widest cell, apart from the times that can be shortened
	word     int // the width of the widest word or name, in the cells beyond nameWidth

	hasTimes     bool
	digits       int // the most digits that a time has after its seconds
	neededDigits int // the same without final groups of three zeros
	zone         int // the width of the widest zone
}

// measure adds the rows at hand to the measures.
func (t *tableWriter) measure() {
	for i, c := range t.columns {
		m := &t.measures[i]
		hasShortTimes := c.Kind == listing.Time && t.o.Width > 0
		for _, row := range t.rows {
			cell := row[i]
			m.hasValue = m.hasValue || strings.TrimLeft(cell, " ") != ""
			if hasShortTimes {
				if parts, ok := splitTime(cell); ok {
					m.addTime(parts)
					t.day.add(parts)
					continue
				}
			}
			if t.plain[i] {
				m.width = max(m.width, len(cell))
			} else if mayExceed(cell, m.width) {
				m.width = max(m.width, widthOf(cell))
			}
			if c.Kind == listing.Text && len(cell) > nameWidth && t.o.Width > 0 {
				m.addWords(cell)
			}
		}
	}
}

func (m *measure) addTime(parts timeParts) {
	needed := len(strings.TrimRight(parts.fraction, "0"))
	m.hasTimes = true
	m.digits = max(m.digits, len(parts.fraction))
	m.neededDigits = max(m.neededDigits, min((needed+2)/3*3, len(parts.fraction)))
	m.zone = max(m.zone, len(parts.zone))
}

func (m *measure) addWords(cell string) {
	if strings.Count(cell, " ") < nameWords {
		m.word = max(m.word, widthOf(cell))
		return
	}
	for word := range strings.SplitSeq(cell, " ") {
		if len(word) > m.word {
			m.word = max(m.word, widthOf(word))
		}
	}
}

// isPlain reports whether s is printable ASCII, of which each byte takes one cell of a terminal.
func isPlain(s string) bool {
	for i := range len(s) {
		if s[i] < ' ' || s[i] > '~' {
			return false
		}
	}
	return true
}

// widthOf returns how many cells of a terminal s takes.
func widthOf(s string) int {
	if isPlain(s) {
		return len(s)
	}
	return text.StringWidth(s)
}

// mayExceed reports whether s can be wider than a limit. It is much faster than widthOf, which has to find the
// characters that combine.
func mayExceed(s string, limit int) bool {
	for _, r := range s {
		limit -= text.RuneWidth(r)
	}
	return limit < 0
}
