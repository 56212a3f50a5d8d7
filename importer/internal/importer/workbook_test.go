package importer

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"
)

// workbookOf returns a workbook with the same rows in each of the sheets.
func workbookOf(t *testing.T, sheets []string, rows ...[]any) []byte {
	f := excelize.NewFile()
	defer f.Close()
	for _, sheet := range sheets {
		must(f.NewSheet(sheet))
		for i, row := range rows {
			if err := f.SetSheetRow(sheet, "B"+strconv.Itoa(i+2), &row); err != nil {
				t.Fatal(err)
			}
		}
	}
	return must(f.WriteToBuffer()).Bytes()
}

func importPiped(t *testing.T, s Settings, content string) (string, error) {
	o := must(s.Options([]string{"-"}, strings.NewReader(content)))
	o.Dir = filepath.Join(t.TempDir(), "s")
	_, err := Import(t.Context(), o)
	return o.Dir, err
}

func TestWorkbookEqualsCSV(t *testing.T) {
	at := time.Date(2024, 3, 4, 10, 0, 0, 123e6, time.UTC)
	book := workbookOf(t, []string{"Fills"}, []any{"Statement"}, []any{"Trade\nTime", "Price", "Symbol", "Fee"},
		[]any{at, 0.30000000000000004, `A,"B"`, nil, "a remark"}, nil, []any{at, "1.000,5", " C ", 1.125})
	csv := text("Trade Time;Price;Symbol;Fee", `2024-03-04 10:00:00.123;0,3;"A,""B""";`,
		"2024-03-04 10:00:00.123;1.000,5;C;1,125")
	s := Settings{Preset: "csv", TimeColumn: "Trade Time", Maps: []string{"px=Price:2", "sym=Symbol:text", "fee=Fee:3"},
		Flags:  flags{Empty: []string{"fee=0"}},
		Values: spelling{Zone: "America/New_York", Numbers: Numbers{Decimal: ",", Thousands: "."}}}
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
	at := func(ns int) []any { return []any{time.Date(2024, 3, 4, 10, 0, 0, ns, time.UTC), 1} }
	book := workbookOf(t, []string{"A"}, []any{"time", "qty"}, at(0), at(123e6), at(123456e3), at(999e6))
	s := Settings{Preset: "csv", TimeColumn: "time", Maps: []string{"qty=qty"}}
	o := must(s.Options([]string{"-"}, bytes.NewReader(book)))
	var notes string
	o.Dir, o.Note = filepath.Join(t.TempDir(), "s"), func(text string, a ...any) { notes += fmt.Sprintf(text, a...) }
	if _, err := Import(t.Context(), o); err != nil || !strings.Contains(notes, "to the millisecond: 1;") {
		t.Errorf("notes %q, %v", notes, err)
	}
}

func TestSheetsAreSeparateInputs(t *testing.T) {
	book := workbookOf(t, []string{"A", "B"}, []any{"time", "qty"}, []any{1700000000, 5})
	dir := filepath.Join(t.TempDir(), "s")
	for i, sheet := range []string{"A", "b", "3"} {
		s := Settings{Preset: "csv", TimeColumn: "time", Maps: []string{"qty=qty"}, Sheet: sheet,
			Sets: []string{"venue=" + strconv.Itoa(min(i, 1))}}
		if _, _, err := importContent(t, dir, s, book); err != nil || len(dump(t, dir)) != min(i+1, 2) {
			t.Fatalf("--sheet %s: %q, %v", sheet, dump(t, dir), err)
		}
	}
}

func TestWorkbookRefusals(t *testing.T) {
	one := func(row ...any) []byte { return workbookOf(t, []string{"A"}, []any{"time", "id"}, row) }
	formula := must(excelize.OpenReader(bytes.NewReader(one(1700000000))))
	if err := formula.SetCellFormula("A", "C3", "1+1"); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		preset, sheet string
		content       []byte
		reason        string
	}{
		{"csv", "", workbookOf(t, []string{"A", "B"}, []any{1}), `2 "A", 3 "B"`},
		{"csv", "C", one(1700000000, 1), `no sheet "C"`},
		{"csv", "A", []byte("time,id\n1700000000,1\n"), "no input is a workbook"},
		{"csv", "", one(1700000000, 1.23456789012345e18), "a spreadsheet has rounded"},
		{"csv", "", one(45355.5, 1), "give the column a date format"},
		{"csv", "", must(formula.WriteToBuffer()).Bytes(), `row 3, column id ("="): the cell has a formula`},
		{"csv", "", []byte("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"), ".xls workbook"},
		{"jsonl", "", one(1700000000, 1), "use --preset csv"},
	} {
		s := Settings{Preset: c.preset, Sheet: c.sheet, TimeColumn: "time", Maps: []string{"id=id:char24"}}
		if _, _, err := importContent(t, "", s, c.content); err == nil || !strings.Contains(err.Error(), c.reason) {
			t.Errorf("%v, want %s", err, c.reason)
		}
	}
}
