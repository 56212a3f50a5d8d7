package chores

import (
	"archive/zip"
	"bufio"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/fixlog"
)

var (
	header = []string{"Time", "ID", "Symbol", "Action", "Quantity", "Price", "Fee"}
	stated = strings.Fields(`--preset csv --time-column Time --map sym=Symbol:text --map side=Action:side
		--map qty=Quantity:8 --map px=Price:8 --map fee=Fee:8 --map trade=ID:char24`)
)

// A trade is a row of a broker's export.
type trade struct {
	at                 time.Time
	id, symbol, action string
	qty                int
	px, fee            float64
}

func newTrade(r *rand.Rand, n int) trade {
	return trade{at: time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(250*n+r.IntN(250)) * time.Millisecond),
		id: fmt.Sprintf("T%09d", n), symbol: fmt.Sprint("S", r.IntN(500)), action: []string{"Buy", "Sell"}[r.IntN(2)],
		qty: 1 + r.IntN(2000), px: float64(500+r.IntN(50_000)) / 100, fee: float64(r.IntN(500)) / 100}
}

func writeFile(path string, write func(w io.Writer)) string {
	file := must(os.Create(path))
	w := bufio.NewWriter(file)
	write(w)
	must(0, w.Flush())
	must(0, file.Close())
	return path
}

// writeExports writes files of trades that follow each other.
func writeExports(b *testing.B, files, rows int) (paths []string) {
	dir, r := b.TempDir(), rand.New(rand.NewPCG(1, 2))
	for i := range files {
		paths = append(paths, writeFile(filepath.Join(dir, fmt.Sprint(i, ".csv")), func(w io.Writer) {
			fmt.Fprintln(w, strings.Join(header, ","))
			for n := range rows {
				t := newTrade(r, i*rows+n)
				fmt.Fprintf(w, "%s,%s,%s,%s,%d,%.2f,%.2f\n", t.at.Format("2006-01-02 15:04:05.000"), t.id, t.symbol,
					t.action, t.qty, t.px, t.fee)
			}
		}))
	}
	return paths
}

// BenchmarkKnownFiles imports 20 files of CSV of which the stream has 19, and a FIX log that the stream has.
func BenchmarkKnownFiles(b *testing.B) {
	const target, rows, reports = 1.2, 50_000, 250_000
	ledgerctl, exports := program(b), writeExports(b, 20, rows)
	log := writeFile(filepath.Join(b.TempDir(), "drop.log"), func(w io.Writer) { must(fixlog.WriteDays(w, 1, reports)) })
	for _, c := range []struct {
		name              string
		known, all, flags []string
	}{
		{"csv/inferred", exports[:19], exports, []string{"--tz", "UTC"}},
		{"csv/stated", exports[:19], exports, append([]string{"--tz", "UTC"}, stated...)},
		{"fix/inferred", []string{log}, []string{log}, nil},
		{"fix/stated", []string{log}, []string{log}, []string{"--preset", "fix"}},
	} {
		b.Run(c.name, func(b *testing.B) {
			before, dir := filepath.Join(b.TempDir(), "s"), filepath.Join(b.TempDir(), "s")
			cpuOf(b, slices.Concat([]string{ledgerctl, "import", before}, c.known, c.flags)...)
			compare(b, target, func() float64 {
				must(0, os.RemoveAll(dir))
				cpuOf(b, "cp", "-r", before, dir)
				return cpuOf(b, slices.Concat([]string{ledgerctl, "import", dir}, c.all, c.flags)...)
			}, func() float64 { return cpuOf(b, append([]string{"sha256sum"}, c.all...)...) })
			if len(c.all) > 1 {
				wantRecords(b, ledgerctl, dir, len(c.all)*rows)
			}
		})
	}
}

// BenchmarkMigrate adds a field to 2 million records. The yardstick copies and syncs their files.
func BenchmarkMigrate(b *testing.B) {
	const target, rows = 6, 2_000_000
	ledgerctl, dir, dest := program(b), filepath.Join(b.TempDir(), "s"), filepath.Join(b.TempDir(), "s")
	cpuOf(b, slices.Concat([]string{ledgerctl, "import", dir, "--tz", "UTC"}, writeExports(b, 1, rows), stated)...)
	compare(b, target, func() float64 {
		defer func() { must(0, os.RemoveAll(dest)) }()
		seconds := cpuOf(b, ledgerctl, "migrate", dir, dest, "--add", "venue:u16")
		wantRecords(b, ledgerctl, dest, rows)
		return seconds
	}, func() float64 {
		defer func() { must(0, os.RemoveAll(dest)) }()
		return cpuOf(b, "sh", "-c", `cp -r --reflink=never "$0" "$1" && sync "$1"/* "$1"`, dir, dest)
	})
}

// sheetOf returns a sheet of trades and its shared strings, as Excel writes them.
func sheetOf(rows int) (sheet, shared string) {
	var cells, texts bytes.Buffer
	numbers, r := map[string]int{}, rand.New(rand.NewPCG(1, 2))
	writeRow := func(row int, values ...any) {
		fmt.Fprintf(&cells, `<row r="%d">`, row)
		for i, value := range values {
			attribute := ""
			switch v := value.(type) {
			case time.Time:
				attribute, value = ` s="1"`, 25569+float64(v.UnixMilli())/86_400_000
			case string:
				if _, ok := numbers[v]; !ok {
					numbers[v] = len(numbers)
					fmt.Fprintf(&texts, "<si><t>%s</t></si>", v)
				}
				attribute, value = ` t="s"`, numbers[v]
			}
			fmt.Fprintf(&cells, `<c r="%c%d"%s><v>%v</v></c>`, 'A'+i, row, attribute, value)
		}
		cells.WriteString("</row>")
	}
	var names []any
	for _, name := range header {
		names = append(names, name)
	}
	writeRow(1, names...)
	for n := range rows {
		t := newTrade(r, n)
		writeRow(n+2, t.at, t.id, t.symbol, t.action, t.qty, t.px, t.fee)
	}
	return cells.String(), texts.String()
}

func writeWorkbook(b *testing.B, rows int) string {
	const (
		schemas   = "http://schemas.openxmlformats.org/"
		kinds     = schemas + "officeDocument/2006/relationships"
		namespace = ` xmlns="` + schemas + `spreadsheetml/2006/main" xmlns:r="` + kinds + `"`
	)
	relations := func(kindsAndTargets ...string) string {
		text := `<Relationships xmlns="` + schemas + `package/2006/relationships">`
		for pair := range slices.Chunk(kindsAndTargets, 2) {
			text += fmt.Sprintf(`<Relationship Id="%s" Type="%s/%[1]s" Target="%[3]s"/>`, pair[0], kinds, pair[1])
		}
		return text + "</Relationships>"
	}
	sheet, shared := sheetOf(rows)
	return writeFile(filepath.Join(b.TempDir(), "trades.xlsx"), func(w io.Writer) {
		z := zip.NewWriter(w)
		for name, content := range map[string]string{
			"[Content_Types].xml": "<Types/>",
			"_rels/.rels":         relations("officeDocument", "xl/workbook.xml"),
			"xl/_rels/workbook.xml.rels": relations("worksheet", "worksheets/sheet1.xml", "styles", "styles.xml",
				"sharedStrings", "sharedStrings.xml"),
			"xl/workbook.xml": "<workbook" + namespace + `><sheets><sheet name="Trades" sheetId="1" r:id="worksheet"/>` +
				"</sheets></workbook>",
			"xl/styles.xml": "<styleSheet" + namespace + `><cellXfs><xf numFmtId="0"/><xf numFmtId="22"/></cellXfs>` +
				"</styleSheet>",
			"xl/sharedStrings.xml":     "<sst" + namespace + ">" + shared + "</sst>",
			"xl/worksheets/sheet1.xml": "<worksheet" + namespace + "><sheetData>" + sheet + "</sheetData></worksheet>",
		} {
			must(io.WriteString(must(z.Create(name)), content))
		}
		must(0, z.Close())
	})
}

// BenchmarkWorkbook imports a sheet of 200,000 rows with inference. Polars only reads the sheet, and its time is without
// the start of Python.
func BenchmarkWorkbook(b *testing.B) {
	const target, rows = 5, 200_000
	const script = `import fastexcel, polars, sys, time
began = time.process_time()
print(len(polars.read_excel(sys.argv[1])), time.process_time() - began)`
	if out, err := exec.CommandContext(b.Context(), "python3", "-c", "import fastexcel, polars").CombinedOutput(); err != nil {
		b.Skipf("it needs a python3 with polars and fastexcel: %v\n%s", err, out)
	}
	ledgerctl, book, dir := program(b), writeWorkbook(b, rows), filepath.Join(b.TempDir(), "s")
	compare(b, target, func() float64 {
		must(0, os.RemoveAll(dir))
		return cpuOf(b, ledgerctl, "import", dir, book, "--tz", "UTC")
	}, func() float64 {
		out, _ := run(b, "", "python3", "-c", script, book)
		seconds, hasAll := strings.CutPrefix(strings.TrimSpace(out), fmt.Sprint(rows, " "))
		if !hasAll {
			b.Fatalf("Polars prints %s", out)
		}
		return must(strconv.ParseFloat(seconds, 64))
	})
	wantRecords(b, ledgerctl, dir, rows)
}
