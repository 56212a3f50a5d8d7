package workbook

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"example.com/ledger/internal/text/textio"
)

// The size of a sheet in Excel.
const (
	rowsMax    = 1 << 20
	columnsMax = 1 << 14
)

// A Kind says what the text of a cell is.
type Kind uint8

// The kinds.
const (
	Text       Kind = iota // also TRUE or FALSE
	Number                 // with a point; one that may have lost digits is written as in 1.23456789012345E+18
	Time                   // an ISO date, time of day or both, without a zone
	Failed                 // an error such as #N/A, or the number of a date that no calendar has
	Uncomputed             // a formula without a result; the text is "="
)

// A Cell is a value. An empty one has no text.
type Cell struct {
	Kind Kind
	Text string
}

// A Sheet reads rows in order.
type Sheet struct {
	Name    string
	Rounded int // the times so far that had digits below a millisecond

	book    *Book
	xml     *scanner
	hasData bool // the element with the rows has begun

	row    int // the number of the current one
	column int // of its last cell, from 1
	size   int // of its texts
	cells  []Cell
	text   []byte
}

func (b *Book) openSheet(t tab) (*Sheet, error) {
	s, err := b.scan(t.part)
	if err != nil {
		return nil, err
	}
	return &Sheet{Name: t.name, book: b, xml: s}, nil
}

// Close ends the reading. It leaves the Book open.
func (s *Sheet) Close() error { return s.xml.part.Close() }

// Next returns the next row that has a value, and its number from 1. The cells run from column A to the last value, and
// are valid until the next call. After the last row of an intact sheet, the error is io.EOF.
func (s *Sheet) Next() (row int, cells []Cell, err error) {
	s.cells = s.cells[:0]
	for len(s.cells) == 0 && err == nil {
		err = s.readElement()
	}
	if err != nil && !errors.Is(err, io.EOF) {
		err = fmt.Errorf("sheet %.40q, near row %d: %w", s.Name, max(s.row, 1), err)
	}
	return s.row, s.cells, err
}

func (s *Sheet) damaged(format string, args ...any) error {
	return damaged(s.xml.name, fmt.Errorf(format, args...))
}

func (s *Sheet) readElement() error {
	element, err := s.xml.next()
	switch {
	case errors.Is(err, io.EOF) && !s.hasData:
		return s.damaged("it is not a worksheet")
	case err != nil:
		return err
	case element.Name.Local == "sheetData":
		s.hasData = true
	case element.Name.Local == "row" && s.xml.depth == 3: // deeper ones place drawings
		return s.readRow(element)
	}
	return nil
}

func (s *Sheet) readRow(element xml.StartElement) (err error) {
	row := s.row + 1
	if text := attribute(element, "r"); text != "" {
		row, err = strconv.Atoi(text)
	}
	if err != nil || row <= s.row {
		return s.damaged("the row %.40q is out of order", attribute(element, "r"))
	}
	if row > rowsMax {
		return overLimit("there are more than %d rows", rowsMax)
	}
	s.row, s.column, s.size = row, 0, 0
	return s.xml.children(s.addCell)
}

func (s *Sheet) addCell(element xml.StartElement) error {
	if element.Name.Local != "c" {
		return nil
	}
	column, row := s.column+1, s.row
	name := attribute(element, "r")
	if name != "" {
		column, row = coordinates(name)
	}
	if column > columnsMax {
		return overLimit("there are more than %d columns", columnsMax)
	}
	if column <= s.column || row != s.row {
		return s.damaged("the cell %.40q is out of order", name)
	}
	s.column = column
	cell, err := s.readCell(element)
	if err != nil || cell.Text == "" {
		return err
	}
	s.size += len(cell.Text)
	if s.size > textio.LineMax {
		return overLimit("a row has more than %d KiB of text", textio.LineMax>>10)
	}
	s.cells = append(s.cells, make([]Cell, column-len(s.cells))...)
	s.cells[column-1] = cell
	return nil
}

// coordinates returns the column and the row, from 1, of a name such as B7 or $b$7. The column is 0 for a malformed
// name, and at most columnsMax+1.
func coordinates(name string) (column, row int) {
	for i, c := range name {
		switch {
		case c == '$':
		case 'A' <= c && c <= 'Z':
			column = 26*column + int(c-'A') + 1
		case 'a' <= c && c <= 'z':
			column = 26*column + int(c-'a') + 1
		default:
			row, err := strconv.Atoi(name[i:])
			if err != nil {
				return 0, 0
			}
			return column, row
		}
		column = min(column, columnsMax+1)
	}
	return 0, 0
}

func (s *Sheet) readCell(element xml.StartElement) (Cell, error) {
	var formula, stored bool
	s.text = s.text[:0]
	err := s.xml.children(func(child xml.StartElement) (err error) {
		switch child.Name.Local {
		case "f":
			formula = true
		case "v":
			stored = true
			s.text, err = s.xml.appendText(s.text[:0])
		case "is":
			stored = true
			s.text, err = s.xml.appendRichText(s.text[:0])
		}
		return err
	})
	if err != nil {
		return Cell{}, err
	}
	kind, text := attribute(element, "t"), strings.Trim(string(s.text), blanks)
	computed := stored && (text != "" || kind == "str") && (text != "0" || !s.book.uncomputed)
	if formula && !computed {
		return Cell{Uncomputed, "="}, nil
	}
	if text == "" {
		return Cell{}, nil
	}
	return s.value(kind, text, attribute(element, "s"))
}

// blanks are dropped around a cell's text, as they are in CSV.
const blanks = " \t\r\n"

var booleans = map[string]string{"0": "FALSE", "false": "FALSE", "1": "TRUE", "true": "TRUE"}

// value interprets the stored text of a cell by its attributes.
func (s *Sheet) value(kind, text, styleIndex string) (Cell, error) {
	switch kind {
	case "s":
		i, err := strconv.Atoi(text)
		if err != nil || i < 0 || i >= len(s.book.strings.ends) {
			return Cell{}, s.damaged("there is no shared string %.40q", text)
		}
		text, err = s.book.strings.get(i)
		return Cell{Text, strings.Trim(unescape(text), blanks)}, err
	case "str", "inlineStr":
		return Cell{Text, strings.Trim(unescape(text), blanks)}, nil
	case "b":
		if word, ok := booleans[text]; ok {
			return Cell{Text, word}, nil
		}
		return Cell{Failed, text}, nil
	case "e":
		return Cell{Failed, text}, nil
	case "d":
		return Cell{Time, text}, nil
	case "", "n":
		style, ok := s.book.style(styleIndex)
		if !ok {
			return Cell{}, s.damaged("there is no style %.40q", styleIndex)
		}
		cell := numberCell(text, style, s.book.date1904)
		if cell.Kind == Time && hasMicroseconds(text) {
			s.Rounded++
		}
		return cell, nil
	}
	return Cell{}, s.damaged("a cell has the unknown type %.40q", kind)
}
