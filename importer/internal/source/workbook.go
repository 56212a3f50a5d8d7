package source

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"

	"example.com/ledger/importer/internal/workbook"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
)

// A sheet is read as CSV with one line for each row, so that headers, titles, sections and rejects have one set of
// rules. What CSV cannot say about a cell is in a last byte that UTF-8 does not have.
const (
	failedMark     = 0xff
	uncomputedMark = 0xfe
	timeMark       = 0xfd
)

func isMark(c byte) bool { return c >= timeMark }

var (
	errNoWorkbook = errors.New("--sheet does not apply: no input is a workbook")
	errFailedCell = errors.New("the cell holds an error, or a number that its date format cannot show")
	errUncomputed = errors.New("the cell has a formula without a stored result: " +
		"recalculate the workbook in a spreadsheet, and save it")
	errDayCount = errors.New("the cell is a plain number: if it counts days, give the column a date format")
)

// CheckSheet refuses --sheet if no input is a workbook. A pipe cannot be examined yet, so it has to be one.
func CheckSheet(inputs []*File, sheet string) error {
	if sheet == "" {
		return nil
	}
	for i := range inputs {
		if inputs[i].Once {
			continue
		}
		if found, err := inputs[i].isWorkbook(); found || err != nil {
			return err
		}
	}
	i := slices.IndexFunc(inputs, func(in *File) bool { return in.Once })
	if i < 0 {
		return errNoWorkbook
	}
	inputs[i].needsSheet = true
	return nil
}

func (in *File) isWorkbook() (bool, error) {
	src, err := in.open()
	if err != nil {
		return false, err
	}
	defer src.Close()
	mark, _ := bufio.NewReader(src).Peek(textio.MarkSize) // the import reports a failure, with the input's name
	return textio.IsZip(mark) || textio.IsOldWorkbook(mark), nil
}

// openWorkbook returns the chosen sheet if the input is a workbook, and otherwise nil.
func (r *Reader) openWorkbook(p Preset) (*sheetText, error) {
	all := bufio.NewReader(r.all)
	r.all = all
	mark, err := all.Peek(textio.MarkSize)
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return nil, err
	case textio.IsOldWorkbook(mark):
		return nil, textio.ErrOldWorkbook
	case !textio.IsZip(mark) && r.in.needsSheet:
		return nil, errNoWorkbook
	case !textio.IsZip(mark):
		return nil, nil
	}
	sum := sha256.New()
	book, err := workbook.Open(io.TeeReader(all, sum))
	if err != nil {
		return nil, err
	}
	switch {
	case p.Format.Form != CSV:
		err = fmt.Errorf("it is a workbook, which --preset %s cannot read: use --preset csv", p.Name)
	case p.Format.Comma != "":
		err = errors.New("it is a workbook, to which --delimiter does not apply")
	}
	if err != nil {
		return nil, errors.Join(err, book.Close())
	}
	sheet, err := r.in.sheets.open(book, [sha256.Size]byte(sum.Sum(nil)), p)
	if err != nil {
		return nil, err
	}
	r.src = closers{r.src, []func() error{sync.OnceValue(sheet.close), r.src.Close}}
	r.env.ends = append(r.env.ends, func() error {
		if *sheet.rounded > 0 {
			r.env.notes = append(r.env.notes, fmt.Sprintf("date cells rounded to the millisecond: %d; "+
				"store finer times as text", *sheet.rounded))
		}
		return nil
	})
	// The hash has all bytes of the file by now. With the name, each sheet is an input of its own.
	r.hash.Write([]byte("\x00sheet " + sheet.name))
	return sheet, nil
}

// SheetAsCSV returns the only sheet of a small workbook as CSV, in which all rows have the same number of cells.
func SheetAsCSV(r io.Reader) (_ string, err error) {
	const bytesMax = 64 << 20
	book, err := workbook.Open(r)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, book.Close()) }()
	sheet, err := book.Sheet("")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, sheet.Close()) }()
	var rows [][]string
	for width, size := 0, 0; size+width*len(rows) <= bytesMax; {
		number, cells, err := sheet.Next()
		if errors.Is(err, io.EOF) {
			return rectangularCSV(rows, width)
		}
		if err != nil {
			return "", err
		}
		rows = append(rows, make([][]string, number-len(rows))...) // so that lines have the numbers of rows
		for _, cell := range cells {
			text := cell.Text
			if cell.Kind == workbook.Uncomputed {
				return "", fmt.Errorf("row %d: %w", number, errUncomputed)
			}
			_, fraction, _ := strings.Cut(text, ".")
			if cell.Kind == workbook.Number && len(fraction) == 3 && codetext.IsDigits(fraction) {
				text += "0" // its point cannot separate thousands
			}
			rows[number-1] = append(rows[number-1], text)
			size += len(text)
		}
		width = max(width, len(cells))
	}
	return "", fmt.Errorf("the sheet has more than %d MiB of text", bytesMax>>20)
}

func rectangularCSV(rows [][]string, width int) (string, error) {
	var text strings.Builder
	w := csv.NewWriter(&text)
	for _, row := range rows {
		if err := w.Write(append(row, make([]string, width-len(row))...)); err != nil {
			return "", err
		}
	}
	w.Flush()
	return text.String(), w.Error()
}

// A sheetText is a sheet as CSV.
type sheetText struct {
	io.Reader
	name    string
	rounded *int // see workbook.Sheet; final at the end of the text
	close   func() error
}

// sheetRows makes the text of a sheetText from the rows.
type sheetRows struct {
	sheet   *workbook.Sheet
	decimal string // the separator that the parsers of numbers expect
	row     int    // the last one in text
	text    bytes.Buffer
	err     error
}

// Read implements io.Reader.
func (s *sheetRows) Read(p []byte) (int, error) {
	if s.text.Len() == 0 && s.err == nil {
		s.err = s.writeRow()
	}
	if s.err != nil {
		return 0, s.err
	}
	return s.text.Read(p)
}

// quoting turns line breaks into tabs. Names ignore both and values refuse both, and lines keep the numbers of rows.
var quoting = strings.NewReplacer(`"`, `""`, "\r", "\t", "\n", "\t")

func (s *sheetRows) writeRow() error {
	row, cells, err := s.sheet.Next()
	if err != nil {
		return err
	}
	s.text.WriteString(strings.Repeat("\n", row-s.row-1))
	s.row = row
	for i, cell := range cells {
		if i > 0 {
			s.text.WriteByte(',')
		}
		text := cell.Text
		switch {
		case cell.Kind == workbook.Number && s.decimal != ".":
			text = strings.Replace(text, ".", s.decimal, 1)
		case cell.Kind == workbook.Failed:
			text = marked(text, failedMark)
		case cell.Kind == workbook.Uncomputed:
			text = marked(text, uncomputedMark)
		case cell.Kind == workbook.Time:
			text = marked(text, timeMark)
		}
		if strings.ContainsAny(text, ",\"\r\n") {
			text = `"` + quoting.Replace(text) + `"`
		}
		s.text.WriteString(text)
	}
	return s.text.WriteByte('\n')
}

func marked(text string, mark byte) string { return text + string([]byte{mark}) }

// unmark moves the marks from a row of a sheet to t.marks.
func (t *csvTable) unmark(cells []string) {
	t.marks = append(t.marks[:0], make([]byte, len(cells))...)
	for i, cell := range cells {
		if last := len(cell) - 1; last >= 0 && isMark(cell[last]) {
			cells[i], t.marks[i] = cell[:last], cell[last]
		}
	}
}

// mark returns that of a cell of the current row, or 0. The column may be none, or that of a folder.
func (t *csvTable) mark(column int) byte {
	if column < 0 || column >= len(t.marks) {
		return 0
	}
	return t.marks[column]
}

// fault returns why a cell of the current row has no value, or nil.
func (t *csvTable) fault(column int) error {
	switch t.mark(column) {
	case failedMark:
		return errFailedCell
	case uncomputedMark:
		return errUncomputed
	}
	return nil
}

// bindSheetTimes exempts date cells from patterns, which describe what the user sees and so apply only to text.
func (r *Reader) bindSheetTimes(t *csvTable) error {
	iso, err := walltime.ParseFormat("date") // with or without a time of day
	if err != nil {
		return err
	}
	for i := range r.bindings {
		b := &r.bindings[i]
		if !b.rule.As.time || !strings.Contains(b.rule.As.format.String(), "%") {
			continue
		}
		fromCell, err := TimeOn(b.rule.As.other, iso).bind(&r.env, schema.Field{Name: b.rule.To, Kind: schema.I64})
		if err != nil {
			return err
		}
		fromText := b.convert
		b.convert = func(text, day string) (int64, error) {
			if t.mark(b.from) == timeMark {
				return fromCell(text, day)
			}
			return fromText(text, day)
		}
	}
	return nil
}

// vetSheet makes the reader refuse a row for a cell without a value, but only in a column that it needs.
func (r *Reader) vetSheet(t *csvTable) {
	r.vet = func(cells []string, wanted bool) *RowError {
		for _, f := range r.filters {
			if t.mark(f.column) == uncomputedMark {
				return &RowError{Column: t.names[f.column], Text: cells[f.column], Err: errUncomputed}
			}
		}
		if !wanted {
			return nil
		}
		for i := range r.bindings {
			b := &r.bindings[i]
			for _, column := range [...]int{b.from, b.other} {
				if err := t.fault(column); err != nil {
					return &RowError{Column: t.names[column], Text: cells[column], Err: err}
				}
			}
			if b.field == timeField && b.from >= 0 && b.rule.As.isDefault() && isDayCount(cells[b.from]) {
				return &RowError{Column: b.rule.From, Text: cells[b.from], Err: errDayCount}
			}
		}
		return nil
	}
}

// isDayCount recognizes a date from 1970 to 2200 that has lost its format. Detection would refuse it too, but would
// advise naming a unit, and every unit gives a wrong time.
func isDayCount(text string) bool {
	if strings.Contains(text, ":") {
		return false
	}
	days, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
	return err == nil && days >= 25569 && days < 109575
}
