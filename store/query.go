package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"

	"example.com/ledger/report"
	"example.com/ledger/store/internal/structs"
)

// QueryOptions are rarely needed settings of QueryWith.
type QueryOptions struct {
	// Streams supplies the query's other input streams, keyed by the name of the query parameter. They may come from
	// any store. If any of them is in another store or uses an earlier schema version, the query runs in this process
	// and downloads the remote records.
	Streams map[string]*Stream
	// Progress, if not nil, is called as the query advances (see report.Options), unless the query runs on a server.
	Progress func(done, total int64)
}

// Query runs the named query from report.Definitions and returns the whole result. A server runs the query remotely.
//
//	table, err := fills.Query(ctx, "query", report.Args{"select": "vwap(px,qty)", "by": "sym"})
//
// If the records do not decide some cells, it returns the table and query.ErrIncomplete: see report.ErrUndecided.
// If the range lacks records, that error is also a *stream.DroppedError, and there is no table. The argument partial
// accepts both.
func (s *Stream) Query(ctx context.Context, name string, args report.Args) (*report.Table, error) {
	r, table := report.Request{Name: name, Args: args}, new(report.Table)
	if r.Follows() {
		err := &report.ArgumentError{Message: "--follow has no final result; in Go, use QueryWith"}
		return nil, s.store.reworded(err, queryNames)
	}
	err := s.QueryWith(ctx, r, table, QueryOptions{})
	if err != nil && !errors.Is(err, report.ErrUndecided) {
		return nil, err
	}
	for i, note := range table.Notes {
		table.Notes[i] = s.store.reword(note, queryNames)
	}
	return table, err
}

// Query is like Stream.Query, but returns each row as a struct T. T's fields are matched to columns by the same names
// and tags as in Ensure. Other columns are left out.
//
//	type Volume struct {
//		Sym string
//		Qty int64 `ledger:"sum(qty),scale=8"`
//	}
//	volumes, err := store.Query[Volume](ctx, fills, "query", report.Args{"select": "sum(qty)", "by": "sym"})
//
// A string or a type with UnmarshalText takes any column. An integer takes a number only if it fits exactly at the
// tag's scale, and a float64 takes the nearest value. A null needs a pointer, except for text and times.
//
// As with Stream.Query, rows with undecided cells come with query.ErrIncomplete. Notes go to the store's OnNote.
func Query[T any](ctx context.Context, s *Stream, name string, args report.Args) ([]T, error) {
	fields, err := structs.Of(reflect.TypeFor[T]())
	if err != nil {
		return nil, err
	}
	if raw, _ := strconv.ParseBool(args["raw"]); raw {
		return nil, &report.ArgumentError{Message: "raw values have no scales or strings: use Stream.Query"}
	}
	table, incomplete := s.Query(ctx, name, args)
	if table == nil {
		return nil, incomplete
	}
	rows := make([]T, len(table.Rows))
	request := report.Request{Name: name, Args: args}
	if err = fields.UseOwnSides(ctx, table, s, request); err == nil {
		err = fields.Results(ctx, structs.ValuesOf(rows), table, s, request)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.Name(), err)
	}
	for _, warning := range fields.ResultWarnings(table, s.Schema(), request) {
		s.warn(warning)
	}
	if w, canWarn := s.store.backend.(warner); canWarn {
		for _, note := range table.Notes {
			w.Warn(s.Name() + ": " + note)
		}
	}
	return rows, incomplete
}

// QueryWith is like Query, but streams the result to w. The errors are those of report.Run.
func (s *Stream) QueryWith(ctx context.Context, r report.Request, w report.Writer, o QueryOptions) error {
	if err := s.query(ctx, r, w, o); err != nil {
		return s.store.reworded(err, queryNames)
	}
	return nil
}

func (s *Stream) query(ctx context.Context, r report.Request, w report.Writer, o QueryOptions) error {
	sourceOf := func(read *Stream) report.Source { return s.readSource(read.Source(), r.Follows()) }
	r, err := r.Resolve(s.Schema().Unit())
	if err = cmp.Or(s.usable(ctx), err); err != nil {
		return err
	}
	if !s.store.keepsFlags {
		r.Args[report.AllowUnknown] = cmp.Or(r.Args[report.AllowUnknown], "true")
	}
	backend, remote := sourceOf(s).(executor)
	given := map[string]*Stream{}
	definition, _ := r.Definition() // Resolve has checked it
	for param, other := range o.Streams {
		prefix := ""
		if at := slices.IndexFunc(definition.Params, func(p report.Param) bool { return p.Name == param }); at >= 0 {
			prefix, _ = definition.Params[at].SplitStream(r.Args[param])
		}
		r.Args[param], given[other.Name()] = prefix+other.Name(), other
		remote = remote && other.store == s.store && other.isNewest() // a server would use the newest schema
	}
	if remote {
		return backend.Query(ctx, r, w)
	}
	live := s.store.live
	if _, downloads := sourceOf(s).(executor); downloads || s.store.keepsFlags { // a command ends after one answer
		live = nil
	}
	var opened []*Stream
	open := func(ctx context.Context, name string) (report.Source, error) {
		if other := given[name]; other != nil {
			return sourceOf(other), other.usable(ctx)
		}
		other, err := s.store.Open(ctx, name, OpenOptions{})
		if err != nil {
			return nil, err
		}
		opened = append(opened, other)
		return sourceOf(other), nil
	}
	err = report.Run(ctx, sourceOf(s), r, w,
		report.Options{Open: open, Progress: o.Progress, Books: s.store.books, Live: live})
	for _, other := range opened {
		err = cmp.Or(err, other.Close())
	}
	return err
}
