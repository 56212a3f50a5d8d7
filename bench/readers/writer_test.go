package readers

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// writerBaseline is a release whose writer wakes no other process.
const writerBaseline = "d54550d"

func command(b *testing.B, dir string, args ...string) []byte {
	b.Helper()
	cmd := exec.CommandContext(b.Context(), args[0], args[1:]...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		b.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return out
}

// buildAppender builds testdata/appender in a commit, or with "" in the working tree.
func buildAppender(b *testing.B, commit string) (program string) {
	main, err := filepath.Abs("testdata/appender/main.go")
	must(b, err)
	source, program := "../..", filepath.Join(b.TempDir(), "appender")
	if commit != "" {
		archive := filepath.Join(b.TempDir(), "source.tar")
		command(b, source, "git", "archive", "--output", archive, commit)
		source = b.TempDir()
		command(b, source, "tar", "-xf", archive)
	}
	command(b, source, "go", "build", "-o", program, main)
	return program
}

var instructionRefs = regexp.MustCompile(`I +refs: +([0-9,]+)`)

func instructions(b *testing.B, program string, records int) float64 {
	dir := b.TempDir()
	out := command(b, dir, "env", "GOGC=off", "GOMAXPROCS=1", "valgrind", "--tool=cachegrind", "--cache-sim=no",
		"--cachegrind-out-file="+os.DevNull, program, "fills", strconv.Itoa(records))
	found := instructionRefs.FindSubmatch(out)
	if found == nil {
		b.Fatalf("no count in:\n%s", out)
	}
	n, err := strconv.ParseFloat(strings.ReplaceAll(string(found[1]), ",", ""), 64)
	must(b, err)
	return n
}

// BenchmarkWriterInstructions counts the instructions of an append without readers. It needs valgrind. Two runs of
// different lengths cancel out opening and closing, and neither fills a segment.
func BenchmarkWriterInstructions(b *testing.B) {
	const few, many = 1000, 61_000
	programs := [2]string{buildAppender(b, writerBaseline), buildAppender(b, "")}
	var each [2]float64
	for b.Loop() {
		for i, program := range programs {
			each[i] = (instructions(b, program, many) - instructions(b, program, few)) / (many - few)
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(each[0], "baseline")
	b.ReportMetric(each[1], "instructions")
	b.ReportMetric(each[1]/each[0], "ratio")
}
