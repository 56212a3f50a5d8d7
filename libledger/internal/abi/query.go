package abi

import (
	"fmt"
	"strings"

	"example.com/ledger/report"
)

type openResult struct {
	node
	table *report.Table
}

func (*openResult) kind() string { return "result" }
func (*openResult) close() error { return nil }

// queryArguments leaves it to the query to refuse a name.
func queryArguments(s *openStream, list []string) (report.Args, error) {
	args, c := report.Args{report.AllowUnknown: "true"}, condition{}
	o := options{param: c.addParam, intParam: c.addInteger}
	for _, item := range list {
		if name, _, _ := strings.Cut(item, "="); o[name] == nil {
			o[name] = func(value string) error {
				args[name] = value
				return nil
			}
		}
	}
	err := o.parse(list)
	if err == nil && c.params != nil {
		args["where"], err = s.fill(args["where"], c.params)
	}
	if err != nil {
		return nil, err
	}
	return args, s.refuseSymbols(args["where"], args["select"], args["having"])
}

// Query implements ledger_query.
func Query(h Handle, name string, list []string) (_ Handle, rows, columns int, _ error) {
	s, err := lookup[*openStream](h)
	if err != nil {
		return 0, 0, 0, err
	}
	args, err := queryArguments(s, list)
	if err != nil {
		return 0, 0, 0, err
	}
	ctx, cancel := s.call()
	defer cancel()
	table, err := s.stream.Query(ctx, name, args)
	if err != nil {
		return 0, 0, 0, err
	}
	for _, gap := range table.Gaps {
		table.Notes = append(table.Notes, "the result lacks records: "+gap.Error())
		table.NoteKinds = append(table.NoteKinds, report.NoteResult)
	}
	result := &openResult{node: s.newNode(), table: table}
	for i, note := range table.Notes {
		result.notes.addEvent(s, report.Event{Note: note, Kind: table.NoteKinds[i]})
	}
	h, err = register(result)
	return h, len(table.Rows), len(table.Columns), err
}

// header is LEDGER_HEADER.
const header = -1

// Cell implements ledger_cell.
func Cell(h Handle, row int64, column uint64) (string, error) {
	result, err := lookup[*openResult](h)
	if err != nil {
		return "", err
	}
	t := result.table
	switch {
	case row < header || row >= int64(len(t.Rows)) || column >= uint64(len(t.Columns)):
		return "", fmt.Errorf("%w: the result has %d rows and %d columns, and no cell %d, %d",
			ErrArgument, len(t.Rows), len(t.Columns), row, column)
	case row == header:
		return t.Columns[column].Name, nil
	}
	return t.Rows[row][column], nil
}
