//go:build compat && unix

package compat

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// facts are observations that a user may rely on. A later release may add to them.
type facts map[string]bool

// streamID matches the random part of the column end of positions.
var streamID = regexp.MustCompile(`stream=[0-9a-f]{32}`)

func (f facts) add(format string, a ...any) {
	fact := fmt.Sprintf(format, a...)
	f[streamID.ReplaceAllString(fact, "stream=ID")] = true
}

// requireIn fails unless all of the release's facts also hold in got.
func (f facts) requireIn(t *testing.T, got facts) {
	t.Helper()
	if len(f) < 100 {
		t.Fatalf("only %d facts were collected from the release", len(f))
	}
	lost := slices.DeleteFunc(slices.Sorted(maps.Keys(f)), func(fact string) bool { return got[fact] })
	if len(lost) > 0 {
		t.Errorf("%d of the release's %d facts no longer hold:\n%s",
			len(lost), len(f), strings.Join(lost[:min(len(lost), 40)], "\n"))
	}
}

// compare observes the release and the working tree in the same way.
func compare(t *testing.T, observe func(program, facts)) {
	want, got := facts{}, facts{}
	observe(newProgram(t, *oldPath), want)
	observe(newProgram(t, *newPath), got)
	want.requireIn(t, got)
}

// detail is how much of an output is repeatable.
type detail bool

const (
	shape  detail = false // columns in order, keys and their types
	values detail = true  // also the values
)

func (f facts) addCSV(t *testing.T, source, text string, d detail) {
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil {
		t.Fatalf("%s: %v\n%s", source, err, text)
	}
	if d == values {
		f.add("%s: %d lines", source, len(rows))
	} else {
		rows = rows[:min(1, len(rows))]
	}
	for i, row := range rows {
		for j, cell := range row {
			f.add("%s: line %d, column %d is %q", source, i+1, j+1, cell)
		}
	}
}

func (f facts) addJSON(t *testing.T, source, text string, d detail) {
	dec := json.NewDecoder(strings.NewReader(text))
	for dec.UseNumber(); dec.More(); {
		var v any
		if err := dec.Decode(&v); err != nil {
			t.Fatalf("%s: %v\n%s", source, err, text)
		}
		f.addValue(source+": $", v, d)
	}
}

func (f facts) addValue(path string, v any, d detail) {
	f.add("%s exists", path)
	switch v := v.(type) {
	case nil:
	case map[string]any:
		for key, member := range v {
			if key != "description" && key != "summary" { // prose
				f.addValue(path+"."+key, member, d)
			}
		}
	case []any:
		for _, element := range v {
			object, _ := element.(map[string]any)
			name, _ := object["name"].(string) // of a column or a parameter
			f.addValue(path+"["+name+"]", element, d)
		}
	default:
		f.add("%s is a %T", path, v)
		if d == values {
			f.add("%s = %v", path, v)
		}
	}
}

// A listing is a command that takes --format. ROOT stands for the location of the streams.
type listing struct {
	line   string
	detail detail
	input  string
	code   int // exit code
}

func (f facts) addListings(p program, root string, listings []listing) {
	for _, l := range listings {
		for _, format := range []string{"csv", "json", "jsonl"} {
			line := l.line + " --format " + format
			out := p.pipe(l.input, strings.ReplaceAll(line, "ROOT", root), l.code)
			if format == "csv" {
				f.addCSV(p.t, line, out, l.detail)
			} else {
				f.addJSON(p.t, line, out, l.detail)
			}
		}
	}
}
