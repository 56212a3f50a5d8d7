package terminal

import (
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/text/listing"
)

const (
	gap          = "  " // between columns
	continuation = "  ↳ "

	// bandsMax is the most lines that the columns of a row are spread over. Beyond it, blocks are easier to read.
	bandsMax = 3
)

// A saving says what a table leaves out to become narrower. Its zero value leaves out nothing.
type saving struct {
	blanks bool // the empty columns, and the zeros at the end of times
	date   bool // if all times have the same
	digits int  // with blanks, the most that a time keeps after its seconds
}

// savings are tried in this order. The first two lose no information.
var savings = []saving{
	{blanks: true, digits: 9},
	{blanks: true, date: true, digits: 9},
	{blanks: true, date: true, digits: 6},
	{blanks: true, date: true, digits: 3},
	{blanks: true, date: true, digits: 0},
}

// A plan says where the cells of a row go.
type plan struct {
	saving saving
	bands  [][]layout // the columns of each line; a row that fits the terminal has one band
	wraps  bool       // some text takes several lines within its column
	note   string     // tells what is left out
}

// choosePlan leaves out nothing if whole rows fit on one line. Otherwise it takes the first saving that gives the rows
// at hand the fewest lines.
func (t *tableWriter) choosePlan() plan {
	best := t.planWith(saving{})
	if best.isOneLine() || t.o.Hint == "" {
		return best
	}
	fewest := math.MaxInt
	for _, s := range savings {
		p := t.planWith(s)
		if p.isOneLine() {
			return p
		}
		if lines := t.countLines(p); lines < fewest {
			best, fewest = p, lines
		}
	}
	return best
}

func (p plan) isOneLine() bool { return len(p.bands) == 1 && !p.wraps }

// countLines returns how many lines the rows at hand take.
func (t *tableWriter) countLines(p plan) (lines int) {
	for _, row := range t.rows {
		for _, band := range usedBands(p.bands, row) {
			tallest := 1
			for _, l := range band {
				if l.wraps {
					tallest = max(tallest, 1+strings.Count(Wrap(row[l.column], l.width), "\n"))
				}
			}
			lines += tallest
		}
	}
	return lines
}

// planWith places the columns that a saving leaves: side by side if long text can be wrapped to make them fit,
// and otherwise in several bands.
func (t *tableWriter) planWith(s saving) plan {
	p := plan{saving: s, note: t.noteOf(s)}
	var all []layout
	for i := range t.columns {
		if !t.omits(s, i) {
			all = append(all, t.layoutOf(i, s))
		}
	}
	p.bands = [][]layout{all}
	if t.o.Width == 0 || len(t.rows) == 0 {
		return p
	}
	p.bands = fold(all, t.o.Width)
	room := t.o.Width
	for _, band := range p.bands {
		p.wraps = narrow(band, room) || p.wraps
		room = t.o.Width - widthOf(continuation)
	}
	return p
}

// omits reports whether a saving leaves out a column. The first column stays, so that a table has at least one.
func (t *tableWriter) omits(s saving, column int) bool {
	return s.blanks && column > 0 && !t.measures[column].hasValue
}

func (t *tableWriter) layoutOf(column int, s saving) layout {
	c, m := t.columns[column], t.measures[column]
	isNumber := c.Kind == listing.Number || c.Kind == listing.Exact
	l := layout{column: column, width: max(widthOf(c.Name), m.width), right: isNumber && t.names[column] == nil,
		plain: t.plain[column]}
	if m.hasTimes {
		format := timeFormat{digits: m.digits}
		if s.blanks {
			format = timeFormat{digits: min(m.neededDigits, s.digits), onlyClock: s.date && t.day.exists()}
			l.time = &format
		}
		l.width = max(l.width, format.width(m.zone))
	}
	l.least = l.width
	if c.Kind == listing.Text {
		l.least = min(l.width, max(widthOf(c.Name), m.word, nameWidth))
	}
	return l
}

// fold divides columns into bands that fit the terminal once their text is wrapped. Each band has at least one column.
func fold(all []layout, width int) (bands [][]layout) {
	begin, used := 0, 0
	for i, l := range all {
		if i > begin && used+l.least > width {
			bands = append(bands, all[begin:i])
			begin, used = i, widthOf(continuation)
		}
		used += l.least + len(gap)
	}
	return append(bands, all[begin:])
}

// narrow takes room from the widest text until a band fits, and reports whether it has taken any.
func narrow(band []layout, room int) (wraps bool) {
	for excess := bandWidth(band) - room; excess > 0; excess-- {
		widest := -1
		for i, l := range band {
			if l.width > l.least && (widest < 0 || l.width > band[widest].width) {
				widest = i
			}
		}
		if widest < 0 {
			break
		}
		band[widest].width--
		band[widest].wraps, wraps = true, true
	}
	return wraps
}

func bandWidth(band []layout) int {
	width := len(gap) * (len(band) - 1)
	for _, l := range band {
		width += l.width
	}
	return width
}

// noteOf says what a saving leaves out and how to get it. It returns "" if only zeros are left out.
func (t *tableWriter) noteOf(s saving) string {
	if !s.blanks {
		return ""
	}
	var times, empty, sentences []string
	if s.date && t.day.exists() {
		times = append(times, "on "+t.day.String())
	}
	if slices.ContainsFunc(t.measures, func(m measure) bool { return m.neededDigits > s.digits }) {
		times = append(times, "cut to "+map[int]string{0: "seconds", 3: "milliseconds", 6: "microseconds"}[s.digits])
	}
	if len(times) > 0 {
		sentences = append(sentences, "Times are "+strings.Join(times, ", "))
	}
	for i, c := range t.columns {
		if t.omits(s, i) {
			empty = append(empty, Printable(c.Name))
		}
	}
	if len(empty) > 0 {
		sentences = append(sentences, "Empty columns: "+strings.Join(empty, ", "))
	}
	if len(sentences) == 0 {
		return ""
	}
	return "(" + strings.Join(append(sentences, t.o.Hint), ". ") + ".)"
}

// continues reports whether rows in the plan p can stand below the header and the note of an earlier plan. Columns may
// have grown by the width of a gap, because each value is then still near its heading.
func (p plan) continues(earlier plan) bool {
	return p.note == earlier.note && slices.EqualFunc(p.bands, earlier.bands, func(now, then []layout) bool {
		moved := 0
		for i := range min(len(now), len(then)) {
			moved += max(0, now[i].width-then[i].width)
		}
		return len(now) == len(then) && moved <= len(gap)
	})
}
