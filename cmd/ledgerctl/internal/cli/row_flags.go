package cli

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/text/listing"
	"example.com/ledger/report"
)

// rowFlags are --columns and --limit of a query that has no such parameters itself. They are applied to the result as
// it arrives, so they work with any server, and change neither the notes, nor the exit code, nor the file of --save.
type rowFlags struct {
	columns []string // each may be a list
	limit   report.Args
}

// add adds the flags that the command lacks.
func (f *rowFlags) add(cmd *cobra.Command) {
	if cmd.Flags().Lookup("columns") == nil {
		cmd.Flags().StringArrayVar(&f.columns, "columns", nil, "print this `list` of columns, in this order (all)")
		complete(cmd, "columns")
	}
	if cmd.Flags().Lookup("limit") == nil {
		params := latestDefinition().Params
		limit := params[slices.IndexFunc(params, func(p report.Param) bool { return p.Name == "limit" })]
		limit.Help = "print at most `n` rows (0: all)"
		f.limit = addParams(cmd, []report.Param{limit})
	}
}

// rowsMax returns the value of --limit, which is 0 for all rows.
func (f *rowFlags) rowsMax() uint64 {
	n, _ := strconv.ParseUint(f.limit["limit"], 10, 64) // the flag has checked it
	return n
}

// shortens reports whether the flags can leave out a part of the result.
func (f *rowFlags) shortens() bool { return f.rowsMax() > 0 || len(f.names()) > 0 }

// names returns the items of --columns. A comma within parentheses, as in vwap(px,qty), belongs to its name.
func (f *rowFlags) names() (names []string) {
	for _, list := range f.columns {
		depth, begin := 0, 0
		for i, r := range list {
			switch {
			case r == '(':
				depth++
			case r == ')':
				depth--
			case r == ',' && depth == 0:
				names, begin = append(names, list[begin:i]), i+1
			}
		}
		if list != "" {
			names = append(names, list[begin:])
		}
	}
	return names
}

// absentNote stands for the column note, which most queries have only if a row needs it.
const absentNote = -1

// chooseColumns returns the named columns of a result, and their positions in it.
func chooseColumns(all []listing.Column, names []string) (chosen []listing.Column, positions []int, _ error) {
	var have []string
	for _, c := range all {
		have = append(have, c.Name)
	}
	for _, name := range names {
		at := slices.IndexFunc(have, func(other string) bool { return withoutSpaces(other) == withoutSpaces(name) })
		switch {
		case at >= 0 && slices.Contains(positions, at):
			return nil, nil, usagef("--columns names %s twice", name)
		case at >= 0:
			chosen, positions = append(chosen, all[at]), append(positions, at)
		case withoutSpaces(name) == "note":
			chosen, positions = append(chosen, listing.Column{Name: "note", Null: true}), append(positions, absentNote)
		default:
			return nil, nil, usagef("--columns: no column %q in this result; it has %s", name, strings.Join(have, ", "))
		}
	}
	return chosen, positions, nil
}

func withoutSpaces(s string) string { return strings.ReplaceAll(s, " ", "") }

// A projectedListing writes some cells of each row.
type projectedListing struct {
	listing.Writer
	positions []int
	row       listing.Row
}

// Write implements listing.Writer.
func (l *projectedListing) Write(row *listing.Row) error {
	l.row.Reset()
	for _, at := range l.positions {
		if at != absentNote {
			l.row.Buf = append(l.row.Buf, row.Cell(at)...)
		}
		l.row.End()
	}
	return l.Writer.Write(&l.row)
}

// A limitedListing writes the first rows, and drops the others.
type limitedListing struct {
	listing.Writer
	left uint64
}

// Write implements listing.Writer.
func (l *limitedListing) Write(row *listing.Row) error {
	if l.left == 0 {
		return nil
	}
	l.left--
	return l.Writer.Write(row)
}
