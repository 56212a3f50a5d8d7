package report

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"math/big"
	"regexp"
	"slices"
	"strings"

	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/query"
)

// An inputTable reads a small CSV that a person has written, from an argument. It follows the rules of imports.
type inputTable struct {
	columns    []inputColumn
	places     map[string]int // by a column's first name
	unused     []string       // names in the header, one of which may be meant for a column that is missing
	cells      []string
	doubtPoint bool // the point of 1.000 may separate thousands
}

// An inputColumn has the names that a header may give a column, in lower case and without blanks.
type inputColumn struct {
	names    []string
	required bool
}

// readTable calls visit for each row of an argument. Its error gets the row's line.
func (x *execution) readTable(param string, columns []inputColumn, visit func(*inputTable) error) error {
	const rowBytes = 512 // of memory for what a caller keeps
	t := &inputTable{columns: columns}
	in := textio.NewCSV(textio.NewLines(strings.NewReader(x.args[param])), textio.CSVOptions{Match: t.match})
	header, _, err := in.ReadHeader()
	if errors.Is(err, io.EOF) {
		return invalid("--%s: the file is empty", param)
	}
	if err == nil {
		err = t.bind(header)
	}
	if len(t.unused) > 0 {
		x.note("--%s: these columns are not used: %.40q", param, t.unused)
	}
	t.doubtPoint = err == nil && values.Doubts(in.Detected())
	for err == nil {
		if err := x.memory.Reserve(rowBytes); err != nil {
			return err
		}
		t.cells, err = in.Next()
		if err == nil {
			err = visit(t)
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return invalid("--%s: line %d: %v", param, in.Line(), err)
}

var nameSeparators = strings.NewReplacer("_", "", "-", "", ".", "")

// find returns the places of the cells that name c.
func (c inputColumn) find(header []string) (places []int) {
	for i, cell := range header {
		if slices.Contains(c.names, nameSeparators.Replace(textio.FoldName(cell))) {
			places = append(places, i)
		}
	}
	return places
}

func (t *inputTable) match(cells []string) textio.Match {
	m := textio.Match{Header: true}
	for _, c := range t.columns {
		if places := c.find(cells); len(places) > 0 {
			m.Known++
			m.Time = places[0] // any cell without a digit tells a repeated header from a row
		} else if c.required {
			m.Header = false
		}
	}
	m.Header = m.Header && m.Known > 1
	return m
}

func (t *inputTable) bind(header []string) error {
	t.places = map[string]int{}
	var names []string
	for _, c := range t.columns {
		names = append(names, c.names[0])
	}
	for _, c := range t.columns {
		switch places := c.find(header); {
		case len(places) > 1:
			return fmt.Errorf("both %.40q and %.40q can be the %s", header[places[0]], header[places[1]], c.names[0])
		case len(places) == 1:
			t.places[c.names[0]] = places[0]
		case c.required:
			return fmt.Errorf("the header has no column %s; want %s", c.names[0], strings.Join(names, ","))
		}
	}
	for i, name := range header {
		if name != "" && !slices.Contains(slices.Collect(maps.Values(t.places)), i) && len(t.places) < len(t.columns) {
			t.unused = append(t.unused, name)
		}
	}
	if len(t.places) < 2 {
		return fmt.Errorf("the header has too few known columns; want %s", strings.Join(names, ","))
	}
	return nil
}

// text returns a cell of the current row, or "" if there is no such column.
func (t *inputTable) text(column string) string {
	place, ok := t.places[column]
	if !ok {
		return ""
	}
	return strings.Clone(strings.TrimSpace(textio.Comparable(t.cells[place])))
}

var (
	plainNumber   = regexp.MustCompile(`^[+-]?(\d{1,30}\.?\d{0,30}|\.\d{1,30})([eE][+-]?[012]?\d)?$`)
	commaGroups   = regexp.MustCompile(`^[+-]?[1-9]\d{0,2}(,\d{3})+(\.\d+)?$`)
	pointGroups   = regexp.MustCompile(`^[+-]?[1-9]\d{0,2}(\.\d{3})+(,\d+)?$`)
	otherGroups   = regexp.MustCompile(`^[+-]?[1-9]\d{0,2}([\pZ'’]\d{3})+([.,]\d+)?$`)
	otherMarks    = regexp.MustCompile(`[\pZ'’]`)
	twoReadings   = regexp.MustCompile(`^[+-]?[1-9]\d{0,2}[.,]\d{3}$`)
	roundedNumber = regexp.MustCompile(`\d\.\d{4,}[eE]\+\d`)
)

// number returns a cell as an exact number, or nil if it is empty. No flag names the separators of these files, so
// it takes every spelling that has only one reading.
func (t *inputTable) number(column string) (*big.Rat, error) {
	given := t.text(column)
	text := strings.Replace(given, "\u2212", "-", 1)
	if inner, ok := strings.CutPrefix(text, "("); ok && strings.HasSuffix(inner, ")") {
		text = "-" + strings.TrimSuffix(inner, ")")
	}
	switch {
	case text == "":
		return nil, nil
	case twoReadings.MatchString(text) && (t.doubtPoint || strings.Contains(text, ",")):
		return nil, fmt.Errorf("%s: %.40q may have decimals or thousands: write it without grouping, "+
			"or with another number of decimals", column, given)
	case twoReadings.MatchString(text):
	case commaGroups.MatchString(text):
		text = strings.ReplaceAll(text, ",", "")
	case otherGroups.MatchString(text):
		text = otherMarks.ReplaceAllString(text, "")
	case pointGroups.MatchString(text):
		text = strings.ReplaceAll(text, ".", "")
	}
	text = strings.Replace(text, ",", ".", 1)
	if roundedNumber.MatchString(text) {
		return nil, fmt.Errorf("%s: %.40q %w", column, given, values.ErrAbbreviated)
	}
	if !plainNumber.MatchString(text) {
		return nil, fmt.Errorf("%s: %.40q is not a number", column, given)
	}
	n, _ := new(big.Rat).SetString(text) // the pattern has checked it
	return n, nil
}

// valueOf returns a number with so many decimals, rounded if it has more.
func valueOf(n *big.Rat, decimals uint8) (query.Value, error) {
	return query.ParseValue(n.FloatString(int(decimals)))
}
