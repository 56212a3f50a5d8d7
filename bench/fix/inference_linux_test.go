package fix

import (
	"bufio"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
)

// writeExport writes a broker's trades, with a dividend now and then.
func writeExport(b *testing.B, rows int) string {
	file, err := os.Create(filepath.Join(b.TempDir(), "export.csv"))
	if err != nil {
		b.Fatal(err)
	}
	w, r := bufio.NewWriter(file), rand.New(rand.NewPCG(1, 2))
	fmt.Fprintln(w, "Time,ID,Symbol,Action,Quantity,Price,Fee,Total")
	at := time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)
	for i := range rows {
		at = at.Add(time.Duration(r.IntN(500)) * time.Millisecond)
		action := []string{"Buy", "Sell"}[r.IntN(2)]
		if i%10_000 == 9999 {
			action = "Dividend"
		}
		qty, px := 1+r.IntN(2000), float64(500+r.IntN(50_000))/100
		fmt.Fprintf(w, "%s,T%09d,S%d,%s,%d,%.2f,%.2f,%.2f\n", at.Format("2006-01-02 15:04:05.000"), i, r.IntN(500), action,
			qty, px, 5*r.Float64(), px*float64(qty))
	}
	if err := errors.Join(w.Flush(), file.Sync(), file.Close()); err != nil {
		b.Fatal(err)
	}
	return file.Name()
}

// BenchmarkInferredImport compares an import of CSV that infers its mapping with one that is given the same mapping.
// The target for the ratio is at most 2.
func BenchmarkInferredImport(b *testing.B) {
	stated := strings.Fields(`--preset csv --time-column Time --map sym=Symbol:text --map side=Action:side
		--map qty=Quantity:8 --map px=Price:8 --map fee=Fee:8 --map trade=ID:char24 --set import_map=auto`)
	ledgerctl := buildLedgerctl(b)
	for _, rows := range []int{1_000_000, 10_000_000} {
		b.Run(fmt.Sprint("rows=", rows), func(b *testing.B) {
			file, dir := writeExport(b, rows), filepath.Join(b.TempDir(), "fills")
			load := func(c *cost, flags ...string) string {
				command := []string{ledgerctl, "import", dir, file, "--tz", "UTC", "--skip", "Action=Dividend"}
				c.run(b, append(command, flags...)...)
				sums := new(cost).run(b, ledgerctl, "query", dir, "--select", "count(), vwap(px,qty)", "--by", "side")
				if err := os.RemoveAll(dir); err != nil {
					b.Fatal(err)
				}
				return sums
			}
			var inferred, given cost
			for b.Loop() {
				if got, want := load(&inferred), load(&given, stated...); got != want {
					b.Fatalf("the inferred import gives %s, not %s", got, want)
				}
			}
			b.ReportMetric(measure.Ratios(inferred.seconds, given.seconds).Median(), "ratio")
			b.ReportMetric(measure.Ratios(inferred.cpu, given.cpu).Median(), "cpu-ratio")
			b.ReportMetric(inferred.seconds.Median(), "inferred-s")
			b.ReportMetric(inferred.mebibytes.Median(), "inferred-MiB")
		})
	}
}
