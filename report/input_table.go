package report

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/values"
)

// An inputTable is a small CSV that a person has written, from an argument. It has the reader of imports. All rows are
// read before any is used, because one row can show how the numbers of another are meant.
type inputTable struct {
	x       *execution
	param   string
	columns []inputColumn
	header  []string
	places  map[string]int // by a column's first name
	used    []bool         // by place
	rows    []inputRow
	skipped []int // the lines of comments and totals
	numbers notation
}

// An inputColumn has the names that a header may give a column, in lower case and without blanks. Of an optional
// column, the first name that the header has counts.
type inputColumn struct {
	names     []string
	fallbacks []string // they count only if the header has none of the names
	required  bool
	numeric   bool
	advisory  bool     // if several columns have its name, none is used
	mapped    string   // the header that the user has given, in place of all names
	taken     []string // the names that the user has given to any column
}

// An inputRow is a row of a table.
type inputRow struct {
	*inputTable
	line  int
	cells []string
}

// readTable reads an argument. Call noteRest when all that is wanted has been taken from it.
func (x *execution) readTable(param string, columns []inputColumn) (*inputTable, error) {
	t := &inputTable{x: x, param: param, columns: columns}
	in := textio.NewCSV(textio.NewLines(strings.NewReader(x.args[param])), textio.CSVOptions{Match: t.match})
	header, _, err := in.ReadHeader()
	if errors.Is(err, io.EOF) {
		return nil, invalid("--%s: the file is empty", param)
	}
	if err == nil {
		err = t.bind(header)
	}
	if err == nil {
		t.numbers = newNotation(x.args, values.Doubts(in.Detected()))
	}
	for err == nil {
		const rowBytes, cellBytes = 512, 16 // with what a caller keeps
		if err := x.memory.Reserve(rowBytes + int64(len(in.Text())+cellBytes*len(header))); err != nil {
			return nil, err
		}
		err = t.readRow(in)
	}
	if !errors.Is(err, io.EOF) {
		return nil, t.errorAt(in.Line(), err)
	}
	if in.Titles() > 0 {
		x.note("--%s: rows skipped above the header: %d", param, in.Titles())
	}
	return t, nil
}

func (t *inputTable) errorAt(line int, err error) error {
	return invalid("--%s: line %d: %v", t.param, line, err)
}

func (t *inputTable) readRow(in *textio.CSV) error {
	cells, err := in.Next()
	_, misfits := errors.AsType[*textio.RowError](err)
	if misfits {
		cells = in.Misfit()
	} else if err != nil {
		return err
	}
	row := inputRow{inputTable: t, line: in.Line()}
	for _, cell := range cells {
		row.cells = append(row.cells, strings.Clone(strings.TrimSpace(textio.Comparable(cell))))
	}
	switch {
	case row.isComment(misfits):
		t.skipped = append(t.skipped, row.line)
		return nil
	case misfits:
		return err
	case in.ForeignHeader() > 0:
		return fmt.Errorf("the header on line %d begins another table; remove it with its rows", in.ForeignHeader())
	}
	for _, c := range t.columns {
		if place, ok := t.places[c.names[0]]; ok && c.numeric && mayBeNumber(row.cells[place]) {
			t.numbers.Observe(row.cells[place])
		}
	}
	t.rows = append(t.rows, row)
	return nil
}

// isComment reports whether a row is text beside the table. misfits means that it has another number of cells.
func (r inputRow) isComment(misfits bool) bool {
	filled := slices.DeleteFunc(slices.Clone(r.cells), func(cell string) bool { return cell == "" })
	hasNumber := slices.ContainsFunc(filled, r.numbers.isNumber)
	switch {
	case len(filled) == 0, misfits && totalLabel.MatchString(filled[0]):
		return true
	case strings.HasPrefix(filled[0], "#") || strings.HasPrefix(filled[0], "//"):
		return misfits || !hasNumber // an account may be named #12
	case len(filled) == 1: // unless it is a row with another delimiter
		delimiters := strings.Count(filled[0], ";") + strings.Count(filled[0], "\t") + strings.Count(filled[0], "|")
		isName := len(r.header) == 2 && !misfits && !strings.Contains(filled[0], " ")
		return !hasNumber && !isName && delimiters < len(r.header)-1
	}
	return misfits && !hasNumber
}

var nameSeparators = strings.NewReplacer("_", "", "-", "", ".", "", "/", "")

func plainName(name string) string { return nameSeparators.Replace(textio.FoldName(name)) }

// find returns the places of the cells that name c.
func (c inputColumn) find(header []string) (places []int) {
	if c.mapped != "" {
		return inputColumn{names: []string{plainName(c.mapped)}}.find(header)
	}
	for _, name := range c.names {
		for i, cell := range header {
			if plainName(cell) == name && !slices.Contains(c.taken, name) {
				places = append(places, i)
			}
		}
		if len(places) > 0 && !c.required {
			break
		}
	}
	if len(places) == 0 && c.fallbacks != nil {
		return inputColumn{names: c.fallbacks, taken: c.taken}.find(header)
	}
	return places
}

func (t *inputTable) match(cells []string) textio.Match {
	m := textio.Match{Header: true}
	for _, c := range t.columns {
		places := c.find(cells)
		if len(places) == 0 {
			m.Header = m.Header && !c.required
			continue
		}
		m.Known++
		if c.numeric {
			m.Time = places[0] // any cell without a digit tells a repeated header from a row
		}
	}
	m.Header = m.Header && m.Known > 1
	return m
}

func (t *inputTable) bind(header []string) error {
	t.header, t.places, t.used = header, map[string]int{}, make([]bool, len(header))
	for _, c := range t.columns {
		switch places := c.find(header); {
		case len(places) > 1 && !c.advisory:
			return fmt.Errorf("both %.40q and %.40q can be the %s", header[places[0]], header[places[1]], c.names[0])
		case len(places) == 1:
			t.places[c.names[0]] = places[0]
		case c.mapped != "":
			return fmt.Errorf("the header has no column %.40q, which --map names", c.mapped)
		case c.required && t.param == "opening":
			return fmt.Errorf("the header has no column %s; --map %s=HEADER names another",
				strings.Join(c.names, " or "), c.names[0])
		case c.required:
			return fmt.Errorf("the header has no column %s", strings.Join(c.names, " or "))
		}
	}
	if len(t.places) < 2 {
		return fmt.Errorf("the header has too few known columns; want %s and %s",
			t.columns[0].names[0], t.columns[1].names[0])
	}
	return nil
}

func (t *inputTable) has(column string) bool {
	_, ok := t.places[column]
	return ok
}

// each calls visit for each row. Its error gets the row's line.
func (t *inputTable) each(visit func(inputRow) error) error {
	for _, row := range t.rows {
		if err := visit(row); err != nil {
			return t.errorAt(row.line, err)
		}
	}
	return nil
}

// text returns a cell, or "" if there is no such column. The column then counts as used.
func (r inputRow) text(column string) string {
	place, ok := r.places[column]
	if !ok {
		return ""
	}
	r.used[place] = true
	return r.cells[place]
}

// noteRest names the columns and rows that were not used, apart from the columns that only repeat something.
func (t *inputTable) noteRest(derived ...string) {
	const examples = 10
	var unused []string
	for i, name := range t.header {
		hasValues := slices.ContainsFunc(t.rows, func(r inputRow) bool { return r.cells[i] != "" })
		if !t.used[i] && hasValues && !slices.Contains(derived, plainName(name)) {
			unused = append(unused, name)
		}
	}
	if len(unused) > 0 {
		t.x.note("--%s: these columns are not used: %.40q", t.param, unused)
	}
	if len(t.skipped) > 0 {
		slices.Sort(t.skipped)
		t.x.note("--%s: rows skipped as cash, comments or totals: %d, on the lines %v", t.param, len(t.skipped),
			t.skipped[:min(examples, len(t.skipped))])
	}
}
