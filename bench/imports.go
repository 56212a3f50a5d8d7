package main

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/bench/internal/scratch"
	"example.com/ledger/bench/internal/venue"
)

// importsCommand measures how long a file of trades takes to be imported.
func importsCommand() *cobra.Command {
	var rows, rounds int
	c := &cobra.Command{
		Use:   "imports",
		Short: "Import trades as CSV and Parquet with ledgerctl, and as CSV with DuckDB's client, in turns",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			dir, err := scratch.Dir(scratch.Parent, "bench-imports-")
			if err != nil {
				return err
			}
			defer os.RemoveAll(dir)
			return compareImports(c, dir, rows, rounds)
		},
	}
	c.Flags().IntVar(&rows, "rows", 1_000_000, "trades in the file")
	c.Flags().IntVar(&rounds, "rounds", 5, "how often each imports it")
	return c
}

func compareImports(c *cobra.Command, dir string, rows, rounds int) error {
	w := c.OutOrStdout()
	duckdb, err := exec.LookPath("duckdb")
	if err != nil {
		fmt.Fprintln(w, "skipped: duckdb, its command-line client, is not in PATH")
		return nil
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	tool, err := venue.Tool(c.Context(), dir)
	if err != nil {
		return err
	}
	file := filepath.Join(dir, "BTCUSDT-trades-2024-08-07.csv")
	if err := writeTrades(file, rows); err != nil {
		return err
	}
	const types = "{'id':'UBIGINT','px':'DECIMAL(18,8)','qty':'DECIMAL(18,8)'," +
		"'quote':'DECIMAL(18,8)','ts':'BIGINT','maker':'BOOLEAN','best':'BOOLEAN'}"
	selection := "select * from read_csv('" + file + "', header=false, columns=" + types + ")"
	parquet, out := filepath.Join(dir, "trades.parquet"), filepath.Join(dir, "out")
	convert := exec.CommandContext(c.Context(), duckdb, "-c", "copy ("+selection+") to '"+parquet+"'")
	if said, err := convert.CombinedOutput(); err != nil {
		return fmt.Errorf("duckdb: %w: %s", err, said)
	}
	ledger := func(file, flags string) []string {
		return append([]string{tool, "import", out, file, "--durability", "os", "--quiet"}, strings.Fields(flags)...)
	}
	const mapping = " --shape trade --px-scale 8 --qty-scale 8 --time-column ts --symbol BTCUSDT --key trade,sym" +
		" --map px=px --map qty=qty --map trade=id --map venue_ts=ts:ms --map side=maker:{true=sell,false=buy}"
	duck := &importRun{name: "duckdb", args: []string{duckdb, out, "-c", "create table t as " + selection}}
	preset := &importRun{name: "CSV", args: ledger(file, "--preset binance-trades")}
	mapped := &importRun{name: "CSV, --map",
		args: ledger(file, "--preset csv --columns id,px,qty,quote,ts,maker,best"+mapping)}
	columnar := &importRun{name: "Parquet", args: ledger(parquet, "--preset parquet"+mapping)}
	runs := []*importRun{duck, preset, mapped, columnar}
	for round := range rounds {
		for i := range runs {
			if err := cmp.Or(runs[(i+round)%len(runs)].run(c.Context()), os.RemoveAll(out)); err != nil {
				return err
			}
		}
	}
	preset.compare(w, duck, "at most 1", func(ratio float64) bool { return ratio <= 1 })
	mapped.compare(w, duck, "at most 1", func(ratio float64) bool { return ratio <= 1 })
	columnar.compare(w, preset, "below 1", func(ratio float64) bool { return ratio < 1 })
	return nil
}

// An importRun is a command and the times that it took, in seconds.
type importRun struct {
	name            string
	args            []string
	wall, processor measure.Series
}

func (r *importRun) run(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, r.args[0], r.args[1:]...)
	begin := time.Now()
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", r.name, err, out)
	}
	r.wall = append(r.wall, time.Since(begin).Seconds())
	r.processor = append(r.processor, (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds())
	return nil
}

// compare prints the times of r against those of base. The target is for processor time.
func (r *importRun) compare(w io.Writer, base *importRun, target string, meets func(ratio float64) bool) {
	line := func(what string, own, other measure.Series, suffix string) {
		ratios := measure.Ratios(own, other)
		least, most := ratios.Range()
		fmt.Fprintf(w, "%-14s  %-10s %5.2f s  %-6s %5.2f s  ratio %.2f (%.2f – %.2f)%s\n", what,
			r.name, own.Median(), base.name, other.Median(), ratios.Median(), least, most, suffix)
	}
	verdict := "missed"
	if meets(measure.Ratios(r.processor, base.processor).Median()) {
		verdict = "met"
	}
	line("processor time", r.processor, base.processor, "  target "+target+": "+verdict)
	line("wall time", r.wall, base.wall, "")
}

// writeTrades writes a file as Binance does: the same one each time.
func writeTrades(path string, rows int) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	b := bufio.NewWriterSize(f, 1<<20)
	err = trades(b, rows)
	return cmp.Or(err, b.Flush(), f.Close())
}

func trades(w io.Writer, rows int) error {
	r := rand.New(rand.NewPCG(1, 2))
	cents, ms := int64(5_513_399), int64(1_722_988_800_000)
	for id := range rows {
		cents, ms = cents+r.Int64N(21)-10, ms+r.Int64N(17)
		steps := 1 + r.Int64N(1_000_000) // of 10^-5
		quote := cents * steps           // of 10^-7
		if _, err := fmt.Fprintf(w, "%d,%d.%02d000000,%d.%05d000,%d.%07d0,%d,%t,True\n",
			3_726_620_001+id, cents/100, cents%100, steps/100_000, steps%100_000, quote/10_000_000,
			quote%10_000_000, ms, r.IntN(2) == 0); err != nil {
			return err
		}
	}
	return nil
}
