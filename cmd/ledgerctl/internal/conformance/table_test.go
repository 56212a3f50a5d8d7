package conformance

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// A table is a listing in any output format.
type table struct {
	columns []string // nil if the format does not order them
	rows    []row
}

type row map[string]string

func newTable(columns string) table { return table{columns: strings.Fields(columns)} }

func (t *table) add(values ...any) {
	r := row{}
	for i, v := range values {
		r[t.columns[i]] = fmt.Sprint(v)
	}
	t.rows = append(t.rows, r)
}

// partitioned removes the leading partition column unless set is true.
func (t table) partitioned(set bool) table {
	if !set {
		t.columns = t.columns[1:]
	}
	return t
}

func (t table) lines(columns []string) (lines []string) {
	for _, r := range t.rows {
		var values []string
		for _, name := range columns {
			v, ok := r[name]
			if !ok {
				v = "<no " + name + ">"
			}
			values = append(values, v)
		}
		lines = append(lines, strings.Join(values, ","))
	}
	return lines
}

func parseCSV(text string) (t table, err error) {
	lines, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil || len(lines) == 0 {
		return t, err
	}
	t.columns = lines[0]
	for _, line := range lines[1:] {
		r := row{}
		for i, v := range line {
			r[t.columns[i]] = v
		}
		t.rows = append(t.rows, r)
	}
	return t, nil
}

// UnmarshalJSON reads each value as CSV would print it.
func (r *row) UnmarshalJSON(b []byte) error {
	var values map[string]json.RawMessage
	err := json.Unmarshal(b, &values)
	*r = row{}
	for name, v := range values {
		var text string
		if json.Unmarshal(v, &text) != nil {
			text = string(v)
		}
		(*r)[name] = text
	}
	return err
}

func filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !keep(v) })
}
