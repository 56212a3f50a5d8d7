package cli

import (
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/ledger/cmd/ledgerctl/internal/terminal"
	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/internal/text/formula"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/units"
)

// A flagValue is a flag whose text is read by a function of package units.
type flagValue[T any] struct {
	v     T
	text  string
	name  string // of the type, in the help
	parse func(string) (T, error)
}

func (f *flagValue[T]) String() string { return f.text }
func (f *flagValue[T]) Type() string   { return f.name }

func (f *flagValue[T]) Set(s string) error {
	v, err := f.parse(s)
	if err != nil {
		return err
	}
	f.v, f.text = v, s
	return nil
}

func (f *flagValue[T]) set() bool { return f.text != "" }

func memoryFlag() *flagValue[int64] {
	return &flagValue[int64]{name: "size", parse: units.ParseMemory}
}

func sizeFlag() *flagValue[int64] {
	return &flagValue[int64]{name: "size", parse: units.ParseSize}
}

func durationFlag() *flagValue[time.Duration] {
	return &flagValue[time.Duration]{name: "duration", parse: units.ParseDuration}
}

// A longUnitsValue lets one of pflag's own durations take units such as min.
type longUnitsValue struct{ pflag.Value }

// Set implements pflag.Value.
func (v longUnitsValue) Set(text string) error { return v.Value.Set(timemath.ShortUnits(text)) }

// ageFlag is durationFlag for how long records are kept.
func ageFlag() *flagValue[time.Duration] {
	parse := func(s string) (time.Duration, error) { return units.ParseDuration(units.YearsAsDays(s)) }
	return &flagValue[time.Duration]{name: "duration", parse: parse}
}

// listFlags are those of every listing.
type listFlags struct {
	format    flagValue[listing.Format]
	rawValues bool
	noEscape  bool
	names     func(column string) map[string]string // of the codes in a table; may be nil
}

// addFormat adds --format.
func (l *listFlags) addFormat(cmd *cobra.Command) {
	l.format = flagValue[listing.Format]{name: "format", parse: listing.ParseFormat}
	cmd.Flags().Var(&l.format, "format", "table, csv, json or jsonl (a table on a terminal, csv elsewhere)")
	complete(cmd, "format", listing.FormatNames()...)
	l.addNoEscape(cmd)
}

// addNoEscape adds --no-escape.
func (l *listFlags) addNoEscape(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&l.noEscape, "no-escape", false,
		"in CSV, do not escape spreadsheet formulas such as =1+1")
}

// addRaw adds --raw-values.
func (l *listFlags) addRaw(cmd *cobra.Command, what string) {
	cmd.Flags().BoolVar(&l.rawValues, "raw-values", false, what)
}

const (
	rawTimes   = "print times as integers in the stream's unit"
	rawRecords = "print times and scaled fields as stored integers"
)

// listing begins a listing on standard output.
func (a *app) listing(l *listFlags, columns []listing.Column) listing.Writer {
	if a.part != nil {
		return a.part.begin(a, l, columns)
	}
	if a.zone.v != nil {
		return &zonedListing{Writer: a.plainListing(l, columns), columns: columns, zone: a.zone.v}
	}
	return a.plainListing(l, columns)
}

// plainListing writes the cells as they are.
func (a *app) plainListing(l *listFlags, columns []listing.Column) listing.Writer {
	f, out := l.format.v.Choose(a.outTerminal), io.Writer(a.out)
	if f != listing.Table { // which has escape sequences of its own
		out = a.shown()
	}
	switch {
	case f == listing.CSV && l.noEscape:
		return listing.NewCSV(out, columns, formula.None)
	case f == listing.CSV && a.outFile:
		return listing.NewCSV(out, columns, formula.All)
	}
	return terminal.New(out, f, columns, terminal.Options{
		Width: a.width, Color: a.color(a.outTerminal), Raw: l.rawValues, Names: l.names,
		Hint: "--format csv prints everything"})
}

// writeRows writes one row for each item, and ends the listing. fill adds an item's cells to row.
func writeRows[T any](w listing.Writer, row *listing.Row, items []T, fill func(T)) error {
	for _, item := range items {
		row.Reset()
		fill(item)
		if err := w.Write(row); err != nil {
			return err
		}
	}
	return w.Close()
}

// shown returns standard output, with control characters escaped if it is a terminal.
func (a *app) shown() io.Writer {
	if a.outTerminal {
		return terminal.Escaping(a.out)
	}
	return a.out
}

// complete makes the shell complete a flag from a list.
func complete(cmd *cobra.Command, flag string, values ...string) {
	completeWith(cmd, flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
}

// directories completes arguments with directories: streams are such. With one
// only the first is completed.
func directories(one bool) cobra.CompletionFunc {
	return func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		if one && len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return nil, cobra.ShellCompDirectiveFilterDirs
	}
}

// errNoStream: the directory that names a stream is missing.
var errNoStream = errors.New("missing argument: the stream's directory or URL")

// someStreams wants at least one argument, and streams' directories only.
func someStreams(args []string) error {
	if len(args) == 0 || slices.Contains(args, "") {
		return &usageError{errNoStream}
	}
	return nil
}

// oneStream wants exactly one argument, a stream's directory.
func (a *app) oneStream(cmd *cobra.Command, args []string) error {
	switch {
	case len(args) == 0 || args[0] == "":
		return &usageError{errNoStream}
	case cmd.Name() == "query" && slices.ContainsFunc(args, isStatement):
		return usagef("ledgerctl runs no SQL: use ledger-sql LOCATION 'select …', which the Python package installs")
	case len(args) > 1:
		return usagef("unexpected argument %q: give one stream", args[1])
	}
	a.stream = args[0]
	return nil
}

// isStatement reports whether an argument looks like SQL, and is no directory.
func isStatement(arg string) bool {
	words := strings.Fields(strings.ToLower(arg))
	if len(words) < 2 || !slices.Contains([]string{"select", "with", "from"}, words[0]) {
		return false
	}
	_, err := os.Stat(arg)
	return err != nil
}

// streamAndFile is oneStream for a command that may also name a file, which it stores in path.
func (a *app) streamAndFile(path *string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 2 && *path == "" && args[1] != "" {
			*path, args = args[1], args[:1]
		}
		return a.oneStream(cmd, args)
	}
}
