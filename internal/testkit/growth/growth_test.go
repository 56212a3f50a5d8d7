package growth

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const (
	small, large = 1500, 15000
	commandTime  = 30 * time.Second
)

// A shape returns the tags of report i of n. The order of report 0 has the ClOrdID C0, and the report the ExecID 1.
type shape struct {
	name   string
	report func(i, n int) string
}

func fill(order, exec int, more string) string {
	return fmt.Sprintf("150=F|37=O%d|11=C%d|17=%d|31=10|32=1|%s", order, order, exec+1, more)
}

func amendment(kind string, order, i int, ref string) string {
	return fmt.Sprintf("150=%s|37=O%d|11=C%d|17=A%d|19=%s|31=10|32=1|", kind, order, order, i, ref)
}

// halves makes a shape whose second half amends the first.
func halves(first, second func(i int) string) func(i, n int) string {
	return func(i, n int) string {
		if i < n/2 {
			return first(i)
		}
		return second(i - n/2)
	}
}

func ofOneOrder(i int) string { return fill(0, i, "") }

var shapes = []shape{
	{"one-order", halves(ofOneOrder, func(i int) string { return amendment("G", 0, i, fmt.Sprint(i+1)) })},
	{"one-account", func(i, _ int) string {
		return fill(i, i, fmt.Sprintf("54=%d|", 1+i%3/2))
	}},
	{"one-id", halves(
		func(i int) string { return fill(0, 0, fmt.Sprintf("14=%d|", i+1)) },
		func(i int) string { return amendment("H", 0, i, "1") })},
	{"unknown-busts", halves(ofOneOrder, func(i int) string { return amendment("H", 0, i, fmt.Sprintf("X%06d", i)) })},
	{"one-fill-corrected", func(i, _ int) string {
		if i == 0 {
			return ofOneOrder(0)
		}
		return amendment("G", 0, i, "1")
	}},
	{"chain-of-corrections", func(i, _ int) string {
		if i <= 1 {
			return []string{ofOneOrder(0), amendment("G", 0, 1, "1")}[i]
		}
		return amendment("G", 0, i, fmt.Sprint("A", i-1))
	}},
	{"ids-per-order", halves(
		func(i int) string { return fill(i/2, i%2, "") },
		func(i int) string { return amendment("G", i/2, i, fmt.Sprint(1+i%2)) })},
	{"ids-per-order-unknown", halves(
		func(i int) string { return fill(i, 0, "") },
		func(i int) string { return amendment("G", large+i, i, "1") })},
	{"replacements", func(i, _ int) string {
		if i%2 == 0 {
			return fill(i/2, i, "")
		}
		return fmt.Sprintf("150=5|37=O%d|11=C%d|41=C%d|17=%d|38=9|44=10|", i/2+1, i/2+1, i/2, i+1)
	}},
}

// queries run in a directory with the streams s and t, which have the same records.
var queries = []string{
	"positions s --method fifo",
	"positions s --method average",
	"positions s --where seq<10||qty>1",
	"lifecycle s C0",
	"lifecycle s C0 --history",
	"lifecycle s 1 --exec",
	"reconcile s t",
	"candles s --every 1m",
	"levels s",
	"latest s --by order --amendments apply",
	"dump s --amendments apply",
}

func BenchmarkExecutions(b *testing.B) {
	for _, s := range shapes {
		b.Run(s.name, func(b *testing.B) {
			dirs := twoSizes(b, "log", func(n int) string { return fixLog(s, n) })
			compare(b, dirs, "import s log --preset fix")
			compare(b, dirs, "import s log --preset fix --again")
			for _, dir := range dirs {
				run(b, dir, "import t log --preset fix", "")
			}
			for _, query := range queries {
				compare(b, dirs, query)
			}
		})
	}
}

// BenchmarkBook has the shapes of a venue's events: one order, and orders that queue at one price.
func BenchmarkBook(b *testing.B) {
	events := []shape{
		{"one-order", func(i, n int) string {
			if i == 0 {
				return fmt.Sprintf("limit,1,%d", n)
			}
			return "execute,1,1"
		}},
		{"one-price", halves(
			func(i int) string { return fmt.Sprintf("limit,%d,1", i+1) },
			func(i int) string { return fmt.Sprintf("cancel,%d,1", i*7%(small/2)+i/(small/2)*(small/2)+1) })},
		{"changing-ids", func(i, _ int) string {
			return fmt.Sprintf("%s,%d,1", []string{"limit", "cancel"}[i%2], i/2+1)
		}},
	}
	for _, s := range events {
		b.Run(s.name, func(b *testing.B) {
			dirs := twoSizes(b, "csv", func(n int) string {
				return "ts,side,px,kind,order,qty\n" + lines(n, func(i int) string { return "1,buy,10," + s.report(i, n) })
			})
			for _, dir := range dirs {
				run(b, dir, "create s --shape mbo", "")
				run(b, dir, "append s --defaults", "csv")
			}
			compare(b, dirs, "book s")
			compare(b, dirs, "book s --quotes")
			compare(b, dirs, "lifecycle s 1")
		})
	}
}

// BenchmarkStatement has as many holdings without a fill as the stream has fills.
func BenchmarkStatement(b *testing.B) {
	dirs := twoSizes(b, "log", func(n int) string { return fixLog(shapes[1], n) })
	for i, n := range []int{small, large} {
		rows := lines(n, func(i int) string { return fmt.Sprintf("N%d,D%[1]d,1,5", i) })
		write(b, dirs[i], "csv", "account,symbol,quantity,cost\n"+rows)
		run(b, dirs[i], "import s log --preset fix", "")
	}
	compare(b, dirs, "positions s --opening csv --save saved")
	compare(b, dirs, "positions s --opening saved")
}

// BenchmarkRules has files of 400 and 4,000 lines. The rules are short, because a file has at most 64 KiB.
func BenchmarkRules(b *testing.B) {
	for _, rule := range []string{"skip 1=A%d", "separate A,%d", "read 35=U%d"} {
		b.Run(strings.Fields(rule)[0], func(b *testing.B) {
			dirs := twoSizes(b, "rules", func(n int) string {
				return lines(400*n/small, func(i int) string { return fmt.Sprintf(rule, i) })
			})
			for _, dir := range dirs {
				write(b, dir, "log", fixLog(shapes[0], 100))
			}
			compare(b, dirs, "import s log --preset fix --rules rules")
		})
	}
}

func lines(n int, line func(i int) string) string {
	var text strings.Builder
	for i := range n {
		text.WriteString(line(i) + "\n")
	}
	return text.String()
}

// fixLog gives all reports one time, which is the worst case for sorting.
func fixLog(s shape, n int) string {
	return lines(n, func(i int) string {
		tags := s.report(i, n)
		if !strings.Contains(tags, "|54=") {
			tags += "54=1|"
		}
		const now = "20261012-14:30:00"
		body := fmt.Sprintf("35=8|49=VENUE|56=DESK|34=%d|52=%s|60=%s|1=A|55=ACME|%s", i+1, now, now, tags)
		message := strings.ReplaceAll(fmt.Sprintf("8=FIX.4.4|9=%d|%s", len(body), body), "|", "\x01")
		var sum byte
		for _, c := range []byte(message) {
			sum += c
		}
		return fmt.Sprintf("%s10=%03d\x01", message, sum)
	})
}

// twoSizes returns two directories, with a small and a large file.
func twoSizes(b *testing.B, name string, content func(n int) string) (dirs [2]string) {
	for i, n := range []int{small, large} {
		dirs[i] = b.TempDir()
		write(b, dirs[i], name, content(n))
	}
	return dirs
}

func write(b *testing.B, dir, name, content string) {
	if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
		b.Fatal(err)
	}
}

// compare runs a command once in each directory, whatever b.N is: an import cannot be repeated.
func compare(b *testing.B, dirs [2]string, command string) {
	few, many := run(b, dirs[0], command, ""), run(b, dirs[1], command, "")
	name := strings.NewReplacer(" s log --preset fix", "", " s ", " ", "--", "").Replace(command + " ")
	name = strings.Join(strings.Fields(name), "_")
	b.ReportMetric(float64(many)/float64(few), "ratio/"+name)
	b.ReportMetric(float64(many.Milliseconds()), "ms/"+name)
	b.ReportMetric(0, "ns/op")
}

// run returns the CPU time of a command. input names a file in dir, or is empty.
func run(b *testing.B, dir, command, input string) time.Duration {
	program := os.Getenv("LEDGERCTL")
	if program == "" {
		b.Skip("set LEDGERCTL to the absolute path of ledgerctl")
	}
	ctx, cancel := context.WithTimeout(b.Context(), commandTime)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, strings.Fields(command)...)
	var notes strings.Builder
	cmd.Dir, cmd.Stderr = dir, &notes
	if input != "" {
		content, err := os.ReadFile(filepath.Join(dir, input))
		if err != nil {
			b.Fatal(err)
		}
		cmd.Stdin = strings.NewReader(string(content))
	}
	if err := cmd.Run(); err != nil {
		b.Errorf("%s: %v\n%.500s", command, err, notes.String())
	}
	if cmd.ProcessState == nil {
		b.FailNow()
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}
