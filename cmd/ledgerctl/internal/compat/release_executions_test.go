//go:build compat && unix

package compat

import (
	"archive/zip"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/itchfile"
)

// This file uses features that d54550d lacks.

// plainReports returns the execution reports of a log in testdata/fix that concern the share ACME. It leaves out the
// messages for which a later release may have a better reading in a new stream.
func plainReports(t *testing.T, name string) string {
	log, err := os.ReadFile("testdata/fix/" + name)
	check(t, err)
	var kept strings.Builder
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, "|37=O1|") || strings.Contains(line, "|37=O7|") {
			kept.WriteString(line)
		}
	}
	return kept.String()
}

// observeExecutions imports FIX logs, and queries their amended fills.
func (p program) observeExecutions(root string, f facts) {
	p.write("drop.fix", plainReports(p.t, "monday.fix")+plainReports(p.t, "tuesday.fix"))
	p.write("statement.csv", "ts,exec_id,qty\n2026-10-12T14:30:02Z,E2,41\n")
	p.run("create " + root + "/executions --shape execution --capacity 64")
	p.run("import " + root + "/statement statement.csv --preset csv --time-column ts" +
		" --map exec_id=exec_id:char8 --map qty=qty")
	f.addListings(p, root, []listing{
		{line: "import ROOT/executions drop.fix --preset fix --again"},
		{line: "dump ROOT/executions", detail: values},
		{line: "positions ROOT/executions", detail: values},
		{line: "lifecycle ROOT/executions C2", detail: values},
		{line: "candles ROOT/executions --every 1d --by sym", detail: values},
		{line: "reconcile ROOT/executions ROOT/statement --key exec=exec_id", detail: values, code: 4},
	})
}

const withIDs = "ts,id,client_order_id,px,qty\n1,123e4567-e89b-12d3-a456-426614174000,DESK-1,10,1\n" +
	"2,,DESK-2,11,2\n3,123e4567-e89b-12d3-a456-426614174001,DESK-1,12,3\n"

// observeIDs uses ID fields and a long field name.
func (p program) observeIDs(root string, f facts) {
	p.run("create " + root + "/ids --capacity 64 --field id:uuid --field client_order_id:char24" +
		" --field px:i64:2 --field qty:i32")
	p.pipe(withIDs, "append "+root+"/ids", 0)
	f.addListings(p, root, []listing{
		{line: `dump ROOT/ids --where client_order_id=="DESK-1"||id==""`, detail: values},
		{line: "query ROOT/ids --select sum(qty) --by client_order_id", detail: values},
	})
}

func TestReleaseImportOutput(t *testing.T) {
	lastReleaseOnly(t)
	var itch strings.Builder
	day := itchfile.Day{Seed: 1, Messages: 100, Stocks: 2, OpenMax: 10}
	check(t, day.Write(&itch))
	compare(t, func(p program, f facts) {
		p.write("day.itch", itch.String())
		p.run("import data/itch day.itch --preset itch --date 2026-10-12")
		const asCSV = " --preset csv --time-column ts --time-format s --map sym=sym:text --map px=px:2"
		p.write("book.xlsx", workbook(t))
		p.run("import data/sheet book.xlsx --sheet Fills" + asCSV)
		check(t, os.Mkdir(filepath.Join(p.dir, "sym=AAA"), 0o700))
		p.write("sym=AAA/part.csv", "ts,px\n1700000000,1.25\n")
		p.run("import data/folder sym=AAA/part.csv" + asCSV)
		p.observeExecutions("data", f)
		p.observeIDs("data", f)
		f.addListings(p, "data", []listing{
			{line: "dump ROOT/itch", detail: values},
			{line: "dump ROOT/sheet", detail: values},
			{line: "dump ROOT/folder", detail: values},
			{line: "bars ROOT/executions --ticks 1 --by sym", detail: values},
			{line: "levels ROOT/executions --tick 1 --sides --by sym", detail: values},
			{line: "lifecycle ROOT/ids ROOT/ids DESK-1 --order-field client_order_id --fill-field client_order_id",
				detail: values},
		})
		f.addCSV(t, "export", p.run("export data/executions -o - --format csv"), values)
	})
}

// workbook returns an xlsx file with one fill in the sheet Fills.
func workbook(t *testing.T) string {
	const (
		schemas   = "http://schemas.openxmlformats.org/"
		sheetML   = ` xmlns="` + schemas + `spreadsheetml/2006/main"`
		relations = schemas + "officeDocument/2006/relationships"
	)
	link := func(kind, target string) string {
		return `<Relationships xmlns="` + schemas + `package/2006/relationships"><Relationship Id="rId1" Type="` +
			relations + "/" + kind + `" Target="` + target + `"/></Relationships>`
	}
	text := func(s string) string { return `<c t="inlineStr"><is><t>` + s + `</t></is></c>` }
	var file strings.Builder
	archive := zip.NewWriter(&file)
	for _, part := range []struct{ name, content string }{
		{"[Content_Types].xml", `<Types xmlns="` + schemas + `package/2006/content-types"/>`},
		{"_rels/.rels", link("officeDocument", "xl/workbook.xml")},
		{"xl/_rels/workbook.xml.rels", link("worksheet", "worksheets/sheet1.xml")},
		{"xl/workbook.xml", `<workbook` + sheetML + ` xmlns:r="` + relations + `">` +
			`<sheets><sheet name="Fills" sheetId="1" r:id="rId1"/></sheets></workbook>`},
		{"xl/worksheets/sheet1.xml", `<worksheet` + sheetML + `><sheetData>` +
			`<row>` + text("ts") + text("sym") + text("px") + `</row>` +
			`<row><c><v>1700000000</v></c>` + text("AAA") + `<c><v>1.25</v></c></row></sheetData></worksheet>`},
	} {
		w, err := archive.Create(part.name)
		check(t, err)
		_, err = io.WriteString(w, part.content)
		check(t, err)
	}
	check(t, archive.Close())
	return file.String()
}
