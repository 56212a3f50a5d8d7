package abi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"example.com/ledger/internal/remote/scanargs"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func parseCursor(text string) (c store.Cursor, _ error) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&c); err != nil || len(c) == 0 || decoder.More() {
		return nil, errors.New("want the text of ledger_cursor")
	}
	return c, nil
}

// Scan implements ledger_scan.
func Scan(h Handle, list []string) (Handle, error) {
	s, err := lookup[*openStream](h)
	if err != nil {
		return 0, err
	}
	var c condition
	var cursor store.Cursor
	args, unit := report.Args{}, s.stream.Schema().Unit()
	o := options{"cursor": into(&cursor, parseCursor), param: c.addParam, intParam: c.addInteger}
	for _, p := range scanargs.Params() {
		o[p.Name] = func(text string) (err error) {
			switch args[p.Name] = text; p.Type {
			case report.Time: // which is never converted
				var ts int64
				ts, err = timestamp(text)
				args[p.Name] = fmt.Sprint(ts, unit.String())
			case report.Integer:
				_, err = count[uint64](text)
			case report.Bool:
				_, err = flag(text)
			default:
			}
			return err
		}
	}
	if err := o.parse(list); err != nil {
		return 0, err
	}
	request, err := scanargs.Parse(args, unit)
	if err != nil {
		return 0, err
	}
	if args["limit"] != "" && request.Limit == 0 { // it would mean no limit
		return 0, fmt.Errorf("%w: limit must be at least 1", ErrArgument)
	}
	c.where, request.Resume = request.Where, cursor
	if request.Where, err = c.filled(s); err != nil {
		return 0, err
	}
	r := newReader(s)
	request.OnEvent = func(e report.Event) { r.notes.addEvent(s, e) }
	return r.scan(r.ctx, request)
}

// Find implements ledger_find.
func Find(h Handle, field string, ids []string) (Handle, error) {
	s, err := lookup[*openStream](h)
	if err != nil {
		return 0, err
	}
	request, err := s.stream.FindRequest(field, ids)
	if err != nil {
		return 0, err
	}
	r := newReader(s)
	request.OnEvent = func(e report.Event) {
		if e.Kind == report.NoteUnknownString {
			r.notes.addEvent(s, e)
		}
	}
	return r.scan(r.ctx, request)
}

// scan waits for the first step, so that the range is fixed and a bad request is refused when the call returns.
func (r *openReader) scan(ctx context.Context, request store.ScanRequest) (Handle, error) {
	request.Checkpoints, request.AllowUnknown = true, true
	r.steps = r.stream.stream.Scan(ctx, request)
	r.follows, r.reverse, r.cursor = request.Follow, request.Reverse, request.Resume
	if err := r.fetch(r.timeoutOrForever()); err != nil {
		return 0, errors.Join(err, release(r))
	}
	if r.final != nil && r.final != errEnd {
		return 0, errors.Join(r.final, release(r))
	}
	if r.step.err == nil && r.step.Len() == 0 && r.step.Cursor != nil {
		r.cursor = r.step.Cursor
	}
	return register(r)
}

// Consume implements ledger_consume.
func Consume(h Handle, name string, list []string) (Handle, error) {
	s, err := lookup[*openStream](h)
	if err != nil {
		return 0, err
	}
	var o store.ConsumeOptions
	var c condition
	var from *stream.Seq
	var cursor store.Cursor
	err = options{
		"from":       into(&from, optional(count[stream.Seq])),
		"since":      into(&o.Start.Since, optional(timestamp)),
		"end":        into(&o.Start.End, flag),
		"cursor":     into(&cursor, parseCursor),
		"restart":    into(&o.Restart, flag),
		"amendments": into(&o.Amendments, verbatim),
		"where":      into(&c.where, verbatim),
		param:        c.addParam,
		intParam:     c.addInteger,
	}.parse(list)
	if err != nil {
		return 0, err
	}
	starts := 0
	for _, given := range []bool{from != nil, o.Start.Since != nil, o.Start.End, cursor != nil} {
		if given {
			starts++
		}
	}
	switch {
	case starts > 1:
		return 0, fmt.Errorf("%w: give only one of from, since, end and cursor", ErrArgument)
	case from != nil:
		o.Start = store.FromSeq(*from)
	case cursor != nil:
		o.Start = store.FromCursor(cursor)
	}
	if o.Where, err = c.filled(s); err != nil {
		return 0, err
	}
	r := newReader(s)
	r.consumer, r.isConsumer = name, true
	r.steps = s.stream.Consume(r.ctx, name, o)
	return register(r)
}
