package workbook

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
)

const (
	sheetPart   = "xl/worksheets/sheet1.xml"
	stringsPart = "xl/sharedStrings.xml"
	relationURL = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
)

func relations(kindsAndTargets ...string) string {
	text := "<Relationships xmlns='http://schemas.openxmlformats.org/package/2006/relationships'>"
	for pair := range slices.Chunk(kindsAndTargets, 2) {
		text += fmt.Sprintf(`<Relationship Id="%s" Type="%s/%[1]s" Target="%[3]s"/>`, pair[0], relationURL, pair[1])
	}
	return text + "</Relationships>"
}

func worksheet(rows string) string {
	return "<worksheet><sheetData>" + rows + "</sheetData></worksheet>"
}

// baseParts describes a workbook with one sheet. Its styles are plain, date, clock, duration and a number with a unit.
func baseParts() map[string]string {
	const namespace = ` xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main" `
	return map[string]string{
		"[Content_Types].xml": "<Types/>",
		rootRelations:         relations("officeDocument", "xl/workbook.xml"),
		"xl/_rels/workbook.xml.rels": relations("worksheet", "/"+sheetPart, "styles", "styles.xml",
			"sharedStrings", "sharedStrings.xml"),
		"xl/workbook.xml": `<workbook` + namespace + `xmlns:r="` + relationURL + `"><sheets>` +
			`<sheet name="Fills" sheetId="1" r:id="worksheet"/></sheets><calcPr fullCalcOnLoad="1"/></workbook>`,
		"xl/styles.xml": `<styleSheet` + namespace + `><numFmts><numFmt numFmtId="164" formatCode="[$-409]h:mm"/>` +
			`<numFmt numFmtId="165" formatCode='0 "shares";[Red]0'/></numFmts><cellXfs><xf/><xf numFmtId="14"/>` +
			`<xf numFmtId="164"/><xf numFmtId="46"/><xf numFmtId="165"/></cellXfs></styleSheet>`,
		stringsPart: "<sst><si><r><t>A</t></r><r><rPr/><t>B</t></r><rPh><t>x</t></rPh></si></sst>",
	}
}

func build(t testing.TB, replaced map[string]string) []byte {
	parts := baseParts()
	maps.Copy(parts, replaced)
	return zipOf(t, parts)
}

func zipOf(t testing.TB, parts map[string]string) []byte {
	var file bytes.Buffer
	z := zip.NewWriter(&file)
	for name, content := range parts {
		w, err := z.CreateHeader(&zip.FileHeader{Name: name})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, content); err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func readAll(file []byte) (all []Cell, err error) {
	b, err := Open(bytes.NewReader(file))
	if err != nil {
		return nil, err
	}
	defer b.Close()
	s, err := b.Sheet("")
	if err != nil {
		return nil, err
	}
	defer s.Close()
	for {
		_, cells, err := s.Next()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return nil, err
		}
		all = append(all, cells...)
	}
}

func TestCells(t *testing.T) {
	for cell, want := range map[string]Cell{
		`<c><v>0.30000000000000004</v></c>`:                  {Number, "0.3"},
		`<c><v>10.099999999999999</v></c>`:                   {Number, "10.1"},
		`<c><v>1.0000000000000001E-5</v></c>`:                {Number, "0.00001"},
		`<c><v>1723161255.342123</v></c>`:                    {Number, "1723161255.342123"},
		`<c><v>1234567890123456</v></c>`:                     {Number, "1234567890123456"},
		`<c><v>1234567890123450</v></c>`:                     {Number, "1.23456789012345E+15"},
		`<c><v>1234567890123456789</v></c>`:                  {Number, "1.23456789012346E+18"},
		`<c s="4"><v>7</v></c>`:                              {Number, "7"},
		`<c s="1"><v>45355</v></c>`:                          {Time, "2024-03-04"},
		`<c s="1"><v>45355.5</v></c>`:                        {Time, "2024-03-04 12:00:00"},
		`<c s="2"><v>45355.999999999</v></c>`:                {Time, "2024-03-05 00:00:00"},
		`<c s="2"><v>0.41666666666666669</v></c>`:            {Time, "10:00:00"},
		`<c s="3"><v>1.5</v></c>`:                            {Failed, "1.5"},
		`<c t="b"><v>1</v></c>`:                              {Text, "TRUE"},
		`<c t="e"><f>1/0</f><v>#DIV/0!</v></c>`:              {Failed, "#DIV/0!"},
		`<c><f>1+1</f><v>2</v></c>`:                          {Number, "2"},
		`<c><f>1+1</f><v/></c>`:                              {Uncomputed, "="},
		`<c><f>1+1</f><v>0</v></c>`:                          {Uncomputed, "="},
		`<c t="str"><f>1+1</f></c>`:                          {Uncomputed, "="},
		`<c t="s"><v>0</v></c>`:                              {Text, "AB"},
		`<c t="inlineStr"><is><t>_x005F_x0041_</t></is></c>`: {Text, "_x0041_"},
	} {
		got, err := readAll(build(t, map[string]string{sheetPart: worksheet("<row><c/>" + cell + "<c/></row>")}))
		if err != nil || !slices.Equal(got, []Cell{{}, want}) {
			t.Errorf("%s: %v, %v; want %v", cell, got, err, want)
		}
	}
}

func TestTypedValuesSurvive(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 20000 {
		digits, point := strconv.FormatInt(1e13+r.Int64N(9e13), 10)+"7", 1+r.IntN(14)
		typed := digits[:point] + "." + digits[point:]
		v, _ := strconv.ParseFloat(typed, 64)
		if got := numberCell(strconv.FormatFloat(v, 'G', 17, 64), plain, false); got.Text != typed {
			t.Fatalf("%s became %v", typed, got)
		}
		ms := r.Int64N(7e12)
		want := time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05.999")
		days := float64(ms) / 864e5
		if a, b := moment(days+25569, clock, false), moment(days+24107, clock, true); a != want || b != want {
			t.Fatalf("%s became %s and %s", want, a, b)
		}
	}
}

func TestDamageIsNeverAShortSheet(t *testing.T) {
	whole := worksheet(`<row r="1"><c r="A1"><v>111</v></c></row><row r="2"><c r="A2"><v>222</v></c></row>`)
	for n := range len(whole) {
		if got, err := readAll(build(t, map[string]string{sheetPart: whole[:n]})); err == nil {
			t.Errorf("%s gives %v", whole[:n], got)
		}
	}
	changed := bytes.Replace(build(t, map[string]string{sheetPart: whole}), []byte("<v>222"), []byte("<v>223"), 1)
	if _, err := readAll(changed); !errors.Is(err, zip.ErrChecksum) {
		t.Errorf("a changed digit: %v", err)
	}
}

func TestRefusals(t *testing.T) {
	for rows, reason := range map[string]string{
		`<row r="2"/><row r="1"/>`:          "out of order",
		`<row><c r="B1"/><c r="A1"/></row>`: "out of order",
		`<row r="1048577"/>`:                "more than 1048576 rows",
		`<row><c r="XFE1"/></row>`:          "more than 16384 columns",
		`<row><c t="s"><v>1</v></c></row>`:  "no shared string",
		`<row><c s="9"><v>1</v></c></row>`:  "no style",
		strings.Repeat("<a>", depthMax):     "deeper than 64 levels",
		strings.Repeat(" ", 2*tokenMax):     "longer than 1 MiB",
	} {
		_, err := readAll(build(t, map[string]string{sheetPart: worksheet(rows)}))
		if err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%.40s: %v, want %s", rows, err, reason)
		}
	}
	_, err := readAll(build(t, map[string]string{"xl/styles.xml": strings.Repeat(" ", metadataMax+1)}))
	if err == nil || !strings.Contains(err.Error(), "more than 16 MiB") {
		t.Errorf("large styles: %v", err)
	}
}

func TestStringsBeyondMemory(t *testing.T) {
	longtest.Sequential(t)
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	var table stringTable
	text := func(i int) string { return strings.Repeat(strconv.Itoa(i), 2000) }
	const count = 3000
	for i := range count {
		if err := table.add([]byte(text(i))); err != nil {
			t.Fatal(err)
		}
	}
	if err := table.flush(); err != nil || table.file == nil {
		t.Fatalf("file %v, %v", table.file, err)
	}
	for i := range count {
		if got, err := table.get(i); err != nil || got != text(i) {
			t.Fatalf("string %d: %.20s, %v", i, got, err)
		}
	}
	err := table.close()
	if left, _ := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("%v are left, %v", left, err)
	}
}

func FuzzSheet(f *testing.F) {
	f.Add(worksheet(`<row r="2"><c r="B2" s="2"><f/><v>1.5</v></c><c t="s"><v>0</v></c></row>`))
	f.Fuzz(func(t *testing.T, sheet string) {
		cells, err := readAll(build(t, map[string]string{sheetPart: sheet}))
		if err == nil && (len(cells) == 0 || cells[len(cells)-1].Text == "") {
			t.Errorf("a row does not end with a value: %v", cells)
		}
	})
}
