package workbook

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

const (
	bookName   = "xl/workbook.xml"
	stylesName = "xl/styles.xml"
)

var sampleCells = []Cell{{Time, "2024-03-04"}, {Text, "AB"}, {Text, "é𝄞"}}

// sample returns the parts of a workbook that holds sampleCells, after replacing pairs of old and new text.
func sample(oldAndNew ...string) map[string]string {
	parts := baseParts()
	parts[sheetPart] = worksheet(`<row><c r="A1" s="1"><v>45355</v></c><c t="s"><v>0</v></c>` +
		`<c t="str"><v>é𝄞</v></c></row>`)
	replacer := strings.NewReplacer(oldAndNew...)
	for name, content := range parts {
		parts[name] = replacer.Replace(content)
	}
	return parts
}

func checkSample(t *testing.T, variant string, parts map[string]string) {
	t.Helper()
	got, err := readAll(zipOf(t, parts))
	if err != nil || !slices.Equal(got, sampleCells) {
		t.Errorf("%q: %v, %v; want %v", variant, got, err, sampleCells)
	}
}

func declaration(charset string) string { return `<?xml version="1.0" encoding="` + charset + `"?>` }

func inUTF16(order binary.AppendByteOrder, text string) string {
	var encoded []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		encoded = order.AppendUint16(encoded, unit)
	}
	return string(encoded)
}

func TestVariantsOfMetadata(t *testing.T) {
	chart := `<Relationship Id="c" Type="` + relationURL + `/chartsheet" Target="chart.xml"/>`
	for variant, parts := range map[string]map[string]string{
		"strict": sample(relationURL, "http://purl.oclc.org/ooxml/officeDocument/relationships",
			"schemas.openxmlformats.org/spreadsheetml/2006", "purl.oclc.org/ooxml/spreadsheetml"),
		"chart sheet": sample("<sheets>", `<sheets><sheet name="Chart" r:id="c"/>`,
			"</Relationships>", chart+"</Relationships>"),
		"macros":           sample("<sheets>", `<sheets><sheet name="Module" r:id=""/>`),
		"hidden":           sample("<sheet ", `<sheet state="veryHidden" `),
		"1904":             sample("<sheets>", `<workbookPr date1904="true"/><sheets>`, "45355", "43893"),
		"extension":        sample("</sheets>", `</sheets><extLst><ext><workbookPr date1904="1"/></ext></extLst>`),
		"absolute target":  sample(`"xl/workbook.xml"`, `"/xl/workbook.xml"`),
		"absolute cell":    sample(`"A1"`, `"$a$1"`),
		"Japanese date":    sample(`"14"`, `"57"`),
		"redefined format": sample(`"14"`, `"2"`, "<numFmts>", `<numFmts><numFmt numFmtId="2" formatCode="d.m"/>`),
		"named styles":     sample("<cellXfs>", "<cellStyleXfs><xf/><xf/></cellStyleXfs><cellXfs>"),
		"alternatives": sample(`<xf numFmtId="14"/>`, `<mc:AlternateContent `+
			`xmlns:mc="http://schemas.openxmlformats.org/markup-compatibility/2006">`+
			`<mc:Choice Requires="hs"><xf numFmtId="0"/></mc:Choice>`+
			`<mc:Fallback><xf numFmtId="14"/></mc:Fallback></mc:AlternateContent>`),
		"byte order mark": sample("<workbook ", "\ufeff<workbook "),
		"padding":         sample("</workbook>", "</workbook>\x00\x00"),
	} {
		checkSample(t, variant, parts)
	}
}

func TestSpellingOfPartNames(t *testing.T) {
	parts := map[string]string{}
	for name, content := range sample() {
		name = strings.ReplaceAll("/"+name, "/", `\`)
		parts[strings.ToUpper(name)] = content
	}
	checkSample(t, "backslashes and capitals", parts)
}

func TestEmptyStyles(t *testing.T) {
	got, err := readAll(build(t, map[string]string{stylesName: "", sheetPart: worksheet("<row><c><v>7</v></c></row>")}))
	if err != nil || !slices.Equal(got, []Cell{{Number, "7"}}) {
		t.Errorf("%v, %v", got, err)
	}
}

func TestUTF16(t *testing.T) {
	const mark = "\ufeff"
	starts := []string{mark, mark + declaration("UTF-16"), mark + declaration("UTF-8")}
	for _, order := range []binary.AppendByteOrder{binary.LittleEndian, binary.BigEndian} {
		for _, start := range starts {
			parts := sample()
			for name, content := range parts {
				parts[name] = inUTF16(order, start+content)
			}
			checkSample(t, order.String()+start, parts)
			changed := bytes.Replace(zipOf(t, parts), []byte("4\x005\x003"), []byte("4\x005\x004"), 1)
			if _, err := readAll(changed); !errors.Is(err, zip.ErrChecksum) {
				t.Errorf("a changed digit: %v", err)
			}
		}
	}
}

func TestSheetNamesInLegacyCharsets(t *testing.T) {
	for _, c := range []struct{ charset, stored, want string }{
		{"ISO-8859-1", "K\xe4ufe", "Käufe"},
		{"Shift_JIS", "\x93\xfa\x96\x7b", "日本"},
	} {
		parts := sample("Fills", c.stored, "<workbook ", declaration(c.charset)+"<workbook ")
		b, err := Open(bytes.NewReader(zipOf(t, parts)))
		if err != nil {
			t.Fatal(err)
		}
		if err := b.Close(); err != nil || b.tabs[0].name != c.want {
			t.Errorf("%s: %v, %v; want %s", c.charset, b.tabs, err, c.want)
		}
	}
}

func TestMalformedParts(t *testing.T) {
	for _, c := range []struct{ from, to, reason string }{
		{"<workbook ", "<document ", "not a workbook"},
		{baseParts()[bookName], "", "xl/workbook.xml: it has no XML element"},
		{"</workbook>", "", "xl/workbook.xml: XML syntax error"},
		{"</styleSheet>", "", "xl/styles.xml: XML syntax error"},
		{"<sheets>", `<workbookPr date1904="perhaps"/><sheets>`, `"perhaps"`},
		{`"14"`, `"fourteen"`, `"fourteen"`},
		{`r:id="worksheet"`, `r:id="other"`, `"Fills" has no part`},
		{"<workbook ", declaration("EBCDIC") + "<workbook ", "neither UTF-8 nor UTF-16"},
		{"<sst>", declaration("ISO-8859-1") + "<sst>", "neither UTF-8 nor UTF-16"},
		{`"A1"`, `"A"`, `the cell "A"`},
		{`"A1"`, `"1"`, `the cell "1"`},
		{`"A1"`, `"A1A"`, `the cell "A1A"`},
		{`"A1"`, `"ZZZZZZZZZZZZZZZZ1"`, "more than 16384 columns"},
	} {
		_, err := readAll(zipOf(t, sample(c.from, c.to)))
		if err == nil || !strings.Contains(err.Error(), c.reason) {
			t.Errorf("%s: %v, want %s", c.to, err, c.reason)
		}
	}
}

func FuzzParts(f *testing.F) {
	intact := sample()
	names := slices.Sorted(maps.Keys(intact))
	for i, name := range names {
		f.Add(uint8(i), intact[name])
		f.Add(uint8(i), declaration("GBK")+intact[name])
		f.Add(uint8(i), inUTF16(binary.LittleEndian, intact[name]))
	}
	f.Fuzz(func(t *testing.T, index uint8, content string) {
		parts := maps.Clone(intact)
		name := names[int(index)%len(names)]
		parts[name] = content
		cells, err := readAll(zipOf(t, parts))
		if err == nil && len(cells) == 0 {
			t.Error("neither cells nor an error")
		}
	})
}
