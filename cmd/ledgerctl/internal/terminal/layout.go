package terminal

import (
	"bytes"
	"strings"
	"unicode"

	"github.com/jedib0t/go-pretty/v6/text"

	"example.com/ledger/internal/text/listing"
)

// A layout says how the cells of one column are placed on a page.
type layout struct {
	width  int
	right  bool // aligned
	isTime bool
	plain  bool // see tableWriter.plain
}

// appendPage appends the rows at hand, the first time below a header.
func (t *tableWriter) appendPage(page []byte, widths []int) []byte {
	layouts, header := make([]layout, len(t.columns)), make([]string, len(t.columns))
	for i, c := range t.columns {
		isNumber := c.Kind == listing.Number || c.Kind == listing.Exact
		layouts[i] = layout{
			width: widths[i], right: isNumber && t.names[i] == nil, isTime: c.Kind == listing.Time, plain: t.plain[i],
		}
		header[i] = c.Name
	}
	if !t.begun {
		page = appendRow(page, header, layouts, t.o.Color)
	}
	for _, row := range t.rows {
		page = appendRow(page, row, layouts, false)
	}
	return page
}

// appendRow appends as many lines as the row's tallest cell has. It uses the cells up.
func appendRow(page []byte, row []string, layouts []layout, bold bool) []byte {
	for first, more := true, true; more; first = false {
		more = false
		lineStart := len(page)
		for i, l := range layouts {
			line := row[i]
			row[i] = ""
			if !l.plain || len(line) > l.width || !first {
				if first {
					line = l.wrap(line)
				}
				var continues bool
				line, row[i], continues = strings.Cut(line, "\n")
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
	switch {
	case l.width == 0:
		return cell
	case l.isTime:
		return wrapTime(cell, l.width)
	}
	return Wrap(cell, l.width)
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
