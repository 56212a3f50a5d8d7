package terminal

import (
	"bytes"
	"slices"
	"strings"
	"unicode"

	"github.com/jedib0t/go-pretty/v6/text"
)

// A layout says how the cells of one column are placed on a page.
type layout struct {
	column int
	width  int
	least  int         // the width down to which the column can be wrapped
	wraps  bool        // the column is narrower than its widest cell
	right  bool        // aligned
	plain  bool        // see tableWriter.plain
	time   *timeFormat // nil if the cells are shown as they are
}

// appendHeader appends the names of the columns.
func (t *tableWriter) appendHeader(page []byte, p plan) []byte {
	names := make([]string, len(t.columns))
	for i, c := range t.columns {
		names[i] = c.Name
	}
	return appendBands(page, names, p.bands, t.o.Color)
}

// appendRows appends the rows at hand.
func (t *tableWriter) appendRows(page []byte, p plan) []byte {
	for _, band := range p.bands {
		for _, l := range band {
			if l.time == nil {
				continue
			}
			for _, row := range t.rows {
				row[l.column] = l.time.shorten(row[l.column])
			}
		}
	}
	for _, row := range t.rows {
		page = appendBands(page, row, usedBands(p.bands, row), false)
	}
	return page
}

// appendNote appends the note of the latest header, if that has one.
func (t *tableWriter) appendNote(page []byte) []byte {
	if t.headed.note == "" {
		return page
	}
	return append(append(page, Wrap(t.headed.note, t.o.Width)...), '\n')
}

// usedBands leaves out the last bands if a row has no value in them. So a rare note costs a line only where it stands.
func usedBands(bands [][]layout, row []string) [][]layout {
	hasValue := func(l layout) bool { return strings.TrimLeft(row[l.column], " ") != "" }
	for len(bands) > 1 && !slices.ContainsFunc(bands[len(bands)-1], hasValue) {
		bands = bands[:len(bands)-1]
	}
	return bands
}

func appendBands(page []byte, row []string, bands [][]layout, bold bool) []byte {
	prefix := ""
	for _, band := range bands {
		page = appendBand(page, prefix, row, band, bold)
		prefix = continuation
	}
	return page
}

// appendBand appends as many lines as the band's tallest cell has. It uses the cells up.
func appendBand(page []byte, prefix string, row []string, band []layout, bold bool) []byte {
	for first, more := true, true; more; first = false {
		more = false
		lineStart := len(page)
		if first {
			page = append(page, prefix...)
		} else {
			page = appendSpaces(page, widthOf(prefix))
		}
		for _, l := range band {
			line := row[l.column]
			row[l.column] = ""
			if !l.plain || len(line) > l.width || !first {
				if first {
					line = l.wrap(line)
				}
				var continues bool
				line, row[l.column], continues = strings.Cut(line, "\n")
				more = more || continues
				line = l.trim(line)
			}
			cellStart := len(page)
			page = append(l.appendPadded(page, line), gap...)
			if bold {
				page = append(page[:cellStart], text.Bold.Sprint(string(page[cellStart:]))...)
			}
		}
		lineEnd := lineStart + len(bytes.TrimRightFunc(page[lineStart:], unicode.IsSpace))
		page = append(page[:lineEnd], '\n')
	}
	return page
}

// wrap breaks a cell into lines. Only headings and the names of codes can have tabs and carriage returns.
func (l layout) wrap(cell string) string {
	if !l.plain {
		cell = text.ProcessCRLF(strings.ReplaceAll(cell, "\t", "    "))
	}
	if l.width == 0 {
		return cell
	}
	return Wrap(cell, l.width)
}

// Wrap wraps between words. A word that is wider than a line stays whole, so that a user can copy it.
func Wrap(s string, width int) string {
	var lines []string
	line := ""
	for i, word := range strings.Split(s, " ") {
		switch {
		case i == 0:
			line = word
		case widthOf(line)+1+widthOf(word) <= width:
			line += " " + word
		default:
			lines, line = append(lines, line), word
		}
	}
	return strings.Join(append(lines, line), "\n")
}

// trim removes the spaces on the side of a line that is padded.
func (l layout) trim(line string) string {
	if l.right {
		return strings.TrimLeft(line, " ")
	}
	return strings.TrimRight(line, " ")
}

func (l layout) appendPadded(page []byte, line string) []byte {
	room := l.width - len(line)
	if !l.plain {
		room = l.width - text.StringWidthWithoutEscSequences(line)
	}
	if l.right {
		return append(appendSpaces(page, room), line...)
	}
	return appendSpaces(append(page, line...), room)
}

func appendSpaces(page []byte, n int) []byte {
	for range n {
		page = append(page, ' ')
	}
	return page
}

// appendBlocks appends each row at hand as lines of a name and a value.
func (t *tableWriter) appendBlocks(page []byte) []byte {
	width := 0
	for _, c := range t.columns {
		width = max(width, widthOf(c.Name))
	}
	labels := make([]string, len(t.columns))
	for i, c := range t.columns {
		labels[i] = text.Pad(c.Name, width, ' ')
		if t.o.Color {
			labels[i] = text.Bold.Sprint(labels[i])
		}
		labels[i] += gap
	}
	for i, row := range t.rows {
		if i > 0 || t.begun {
			page = append(page, '\n')
		}
		for j, label := range labels {
			page = append(append(page, label...), row[j]...)
			page = append(bytes.TrimRight(page, " "), '\n')
		}
	}
	return page
}
