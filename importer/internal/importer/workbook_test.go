package importer

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/stream"
)

// workbookFile returns one of the workbooks that testdata/README.md describes.
func workbookFile(name string) []byte {
	return must(os.ReadFile(filepath.Join("testdata", name+".xlsx")))
}

func importPiped(t *testing.T, s source.Settings, content string) (string, error) {
	o := must(Resolve(&s, []string{"-"}, strings.NewReader(content)))
	o.Dir = filepath.Join(t.TempDir(), "s")
	_, err := Import(t.Context(), o)
	return o.Dir, err
}

func TestWorkbookEqualsCSV(t *testing.T) {
	book := workbookFile("statement")
	csv := text("Trade Time;Price;Symbol;Fee", `2024-03-04 10:00:00.123;0,3;"A,""B""";`,
		"2024-03-04 10:00:00.123;1.000,5;C;1,125")
	s := source.Settings{Preset: "csv", TimeColumn: "Trade Time", Maps: []string{"px=Price:2", "sym=Symbol:text", "fee=Fee:3"},
		Empty:  []string{"fee=0"},
		Values: spelling{Zone: "America/New_York", Numbers: source.Numbers{Decimal: ",", Thousands: "."}}}
	want := dump(t, must(importPiped(t, s, csv)))
	s.Values.TimeFormat = "%d/%m/%Y %H:%M" // as the cells might be displayed
	dir, _, err := importContent(t, "", s, book)
	if err != nil {
		t.Fatal(err)
	}
	for _, got := range [][]string{dump(t, dir), dump(t, must(importPiped(t, s, string(book))))} {
		if len(got) != 2 || !slices.Equal(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestRoundedDateCellsAreNoted(t *testing.T) {
	book := workbookFile("microseconds")
	s := source.Settings{Preset: "csv", TimeColumn: "time", Maps: []string{"qty=qty"}}
	o := must(Resolve(&s, []string{"-"}, bytes.NewReader(book)))
	var notes string
	o.Dir, o.Note = filepath.Join(t.TempDir(), "s"), func(text string, a ...any) { notes += fmt.Sprintf(text, a...) }
	if _, err := Import(t.Context(), o); err != nil || !strings.Contains(notes, "to the millisecond: 1;") {
		t.Errorf("notes %q, %v", notes, err)
	}
}

func TestSheetsAreSeparateInputs(t *testing.T) {
	book := workbookFile("two-sheets")
	dir := filepath.Join(t.TempDir(), "s")
	for i, sheet := range []string{"A", "b", "3"} {
		s := source.Settings{Preset: "csv", TimeColumn: "time", Maps: []string{"qty=qty"}, Sheet: sheet,
			Sets: []string{"venue=" + strconv.Itoa(min(i, 1))}}
		if _, _, err := importContent(t, dir, s, book); err != nil || len(dump(t, dir)) != min(i+1, 2) {
			t.Fatalf("--sheet %s: %q, %v", sheet, dump(t, dir), err)
		}
	}
}

func TestWorkbookRefusals(t *testing.T) {
	for _, c := range []struct {
		preset, sheet string
		content       []byte
		reason        string
	}{
		{"csv", "", workbookFile("two-cells"), `2 "A", 3 "B"`},
		{"csv", "C", workbookFile("one-row"), `no sheet "C"`},
		{"csv", "A", []byte("time,id\n1700000000,1\n"), "no input is a workbook"},
		{"csv", "", workbookFile("rounded-id"), "a spreadsheet has rounded"},
		{"csv", "", workbookFile("unformatted-date"), "give the column a date format"},
		{"csv", "", workbookFile("formula"), `row 3, column id ("="): the cell has a formula`},
		{"csv", "", []byte("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"), ".xls workbook"},
		{"jsonl", "", workbookFile("one-row"), "use --preset csv"},
	} {
		s := source.Settings{Preset: c.preset, Sheet: c.sheet, TimeColumn: "time", Maps: []string{"id=id:char24"}}
		if _, _, err := importContent(t, "", s, c.content); err == nil || !strings.Contains(err.Error(), c.reason) {
			t.Errorf("%v, want %s", err, c.reason)
		}
	}
}

func TestSheetAsCSV(t *testing.T) {
	got := must(source.SheetAsCSV(bytes.NewReader(workbookFile("statement"))))
	want := `,,,,,
,Statement,,,,
,"Trade
Time",Price,Symbol,Fee,
,2024-03-04 10:00:00.123,0.3,"A,""B""",,a remark
,,,,,
,2024-03-04 10:00:00.123,"1.000,5",C,1.1250,
`
	if got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// Imports that share their Sheets must give what each gives alone, whatever was read before.
func TestKeptSheetsChangeNothing(t *testing.T) {
	counted := source.Settings{Preset: "csv", TimeColumn: "time", Maps: []string{"qty=qty"}}
	withID := source.Settings{Preset: "csv", TimeColumn: "time", Maps: []string{"id=id:char24"}}
	point := source.Settings{Preset: "csv", TimeColumn: "Trade Time", Maps: []string{"fee=Fee:3"},
		Empty: []string{"fee=0"}, Values: spelling{Zone: "UTC"}}
	comma := point
	comma.Values.Decimal = ","
	sheets := new(source.Sheets)
	defer sheets.Close()
	outcome := func(name string, s source.Settings) (text string) {
		o := must(Resolve(&s, []string{filepath.Join("testdata", name+".xlsx")}, nil))
		o.Dir, o.Note = filepath.Join(t.TempDir(), "s"), func(format string, a ...any) {
			text += strings.ReplaceAll(fmt.Sprintf(format, a...), o.Dir, "")
		}
		r, err := Import(t.Context(), o)
		if err != nil {
			return err.Error()
		}
		imported := must(loadPositions(o.Dir, must(stream.ReadInfo(o.Dir)).ID)).Imports
		return fmt.Sprint(text, r, imported, dump(t, o.Dir))
	}
	for range 2 {
		for _, c := range []struct {
			name, sheet string
			source.Settings
		}{
			{"microseconds", "", withID}, {"microseconds", "", counted}, {"two-sheets", "A", counted},
			{"two-sheets", "B", counted}, {"two-sheets", "", counted}, {"formula", "", withID},
			{"statement", "", point}, {"statement", "", comma}, {"one-row", "", withID},
		} {
			c.Sheet = c.sheet
			want := outcome(c.name, c.Settings)
			c.Sheets = sheets
			if got := outcome(c.name, c.Settings); got != want {
				t.Errorf("%s %q: got %s, want %s", c.name, c.sheet, got, want)
			}
		}
	}
}
