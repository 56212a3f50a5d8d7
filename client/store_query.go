package client

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// busyTries limits the attempts while a server's query memory is in use. A client that has stopped
// reading can hold it indefinitely.
const busyTries = 10

// Query implements the executor of package store.
func (s source) Query(ctx context.Context, r report.Request, w report.Writer) error {
	q := &remoteQuery{request: r, w: w, follows: r.Follows(), seen: map[string]bool{}}
	return s.d.whileOpen(ctx, func(ctx context.Context) error {
		busy := 0
		err := s.retryRead(ctx, q.follows, func(l *link) (bool, error) {
			call, before := s.read(wirecall.OpQuery), q.delivered
			call.Query, q.held = q.request, nil
			call.MaxStaleness = s.staleness()
			err := l.invoke(ctx, call, q.receive)
			if errors.Is(err, report.ErrUndecided) { // all rows have arrived
				err = finalError{err}
			} else if err != nil && q.delivered > 0 && !q.follows && !errors.As(err, new(finalError)) {
				err = finalError{fmt.Errorf("the result is incomplete: %w", err)}
			} else if !q.follows && errors.Is(err, query.ErrMemoryBusy) {
				if busy++; busy == busyTries {
					err = finalError{err}
				}
			}
			return q.delivered > before, err
		})
		if q.delivered > 0 || q.follows || !beyondServer(err) && busy < busyTries {
			return err
		}
		s.d.note("%v; downloading the records to run the query here", err)
		failure := s.queryHere(ctx, r, w)
		if errors.Is(failure, stream.ErrDropped) && errors.Is(err, query.ErrMemory) {
			s.d.note("a download lacks the kept state; if the stream has one, select fewer accounts, or give the " +
				"server more memory for queries")
		}
		return failure
	})
}

// KeptQueries is for report.KeptQueries.
func (s source) KeptQueries(ctx context.Context) ([]report.Outlook, error) {
	return wirecall.OpKept.Send(ctx, s, wirecall.Request{})
}

// A remoteQuery passes a query's items to a writer, across reconnects.
type remoteQuery struct {
	request   report.Request // that continues after the delivered items
	w         report.Writer
	follows   bool
	held      []wirecall.Item // since the last point from which a following query can resume
	seen      map[string]bool // gaps and notes, which a resumed query repeats
	delivered int64
	columns   []report.Column
	row       report.Row
}

func (q *remoteQuery) receive(item wirecall.Item) error {
	if q.follows {
		item.Data = slices.Clone(item.Data)
	}
	q.held = append(q.held, item)
	var e report.Event
	if q.follows && (item.Kind != wirecall.KindEvent || item.JSON(&e) == nil && e.Resume == nil) {
		return nil
	}
	for _, item := range q.held {
		q.delivered++
		if err := q.write(item); err != nil {
			return finalError{err}
		}
	}
	q.held, q.request.Args = q.held[:0], e.Resume
	return nil
}

func (q *remoteQuery) write(item wirecall.Item) error {
	switch item.Kind {
	case wirecall.KindColumns:
		var columns []report.Column
		if err := item.JSON(&columns); err != nil || slices.Equal(columns, q.columns) {
			return err
		}
		if q.columns == nil {
			q.columns = columns
			return q.w.Begin(columns)
		}
		if len(columns) != len(q.columns) {
			return fmt.Errorf("%w: the resumed query has different columns", wire.ErrProtocol)
		}
	case wirecall.KindRow:
		if err := item.Row(&q.row, len(q.columns)); err != nil {
			return err
		}
		return q.w.Write(&q.row)
	case wirecall.KindEvent:
		var e report.Event
		if err := item.JSON(&e); err != nil || q.seen[string(item.Data)] {
			return err
		}
		if q.follows && e.Resume == nil {
			q.seen[string(item.Data)] = true
		}
		return q.w.Event(e)
	}
	return nil
}
