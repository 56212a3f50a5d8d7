package importer

import (
	"slices"
	"strings"
	"testing"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/text/textio"
)

func TestJSONLeavesAbsentFieldsZero(t *testing.T) {
	s := source.Settings{Preset: "jsonl", TimeColumn: "T", Maps: []string{"px=p", "sym=s:text"},
		Shape: "trade", Skip: []string{"op=ping"}}
	row := func(more string) string { return `{"T":1700000000,"p":1,"s":"A","side":"buy"` + more + "}" }
	good := text(`{"op":"ping","trade":1}`, row(`,"qty":1`), row(`,"qty":2`))
	dir, report, err := importContent(t, "", s, []byte(good))
	if err != nil || !slices.Contains(report.Unfilled, "trade") || slices.Contains(report.Unfilled, "qty") {
		t.Fatalf("%+v, %v", report, err)
	}
	if got := dump(t, must(importPiped(t, s, good))); len(got) != 2 || !slices.Equal(got, dump(t, dir)) {
		t.Errorf("a pipe gives %q, a file %q", got, dump(t, dir))
	}
	for _, content := range []string{
		text(row(""), row(`,"qty":2`)),
		text(row(`,"qty":2`), row("")),
		text(row(`,"qty":null`)),
		text(row(`,"Qty":2`)),
		text(`{"T":1700000000,"p":1,"s":"A"}`),
	} {
		_, _, fileErr := importContent(t, "", s, []byte(content))
		if _, pipeErr := importPiped(t, s, content); fileErr == nil || pipeErr == nil {
			t.Errorf("%s: from a file %v, from a pipe %v", content, fileErr, pipeErr)
		}
	}
}

func TestJSONWithoutAnyField(t *testing.T) {
	s := source.Settings{Preset: "jsonl", TimeColumn: "T", Shape: "trade"}
	_, err := importPiped(t, s, text(`{"T":1700000000,"price":1}`))
	if err == nil || !strings.Contains(err.Error(), "no key has the name of a field") {
		t.Error(err)
	}
}

func TestJSONOnLongLines(t *testing.T) {
	s := source.Settings{Preset: "jsonl", TimeColumn: "r[].t", Maps: []string{"px=r[].p"}}
	line := func(size int) string {
		return `{"r":[{"t":1700000000,"p":1,"x":"` + strings.Repeat("x", size) + `"},{"t":1700000001,"p":2}]}`
	}
	dir, _, err := importContent(t, "", s, []byte(text(line(3*textio.LineMax), line(1))+line(textio.LineMax)))
	if err != nil || len(dump(t, dir)) != 6 {
		t.Fatal(err)
	}
	refused := map[string]string{strings.Repeat(`{"a":`, 10001): "limit of 10000 levels"}
	if !testing.Short() {
		refused[line(textio.DocumentMax)] = "line 1: a JSON value is larger than 64 MiB"
	}
	for content, reason := range refused {
		_, _, err := importContent(t, "", s, []byte(content))
		if err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%v, want %s", err, reason)
		}
	}
}
