package client

import (
	"context"
	"errors"
	"iter"
	"slices"

	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// errStopped unwinds a scan whose receiver needs no more records.
var errStopped = errors.New("scan stopped")

// A stepFunc receives every step of a scan, including checkpoints. The scan can continue after a problem.
type stepFunc func(r store.Records, problem error) error

// Scan implements the executor of package store.
func (s source) Scan(ctx context.Context, request store.ScanRequest) iter.Seq2[store.Records, error] {
	return func(yield func(store.Records, error) bool) {
		r, total := request, uint64(0)
		emit := func(step store.Records, problem error) error {
			if left := step.Cursor.Remaining(); r.Progress != nil {
				total = max(total, left)
				r.Progress(int64(total-left), int64(total))
			}
			if (problem != nil || step.Len() > 0 || r.Checkpoints) && !yield(step, problem) {
				return errStopped
			}
			return nil
		}
		err := s.d.whileOpen(ctx, func(ctx context.Context) error {
			err := s.scanOnServer(ctx, &r, emit)
			if !beyondServer(err) {
				return err
			}
			s.d.note("%v; downloading the records to filter them here", err)
			return s.scanHere(ctx, r, emit)
		})
		if err != nil && !errors.Is(err, errStopped) {
			yield(store.Records{}, err)
		}
	}
}

// scanOnServer keeps r equal to the rest of the scan, so that any server can continue it.
func (s source) scanOnServer(ctx context.Context, r *store.ScanRequest, emit stepFunc) error {
	limited := r.Limit > 0
	return s.retryRead(ctx, r.Follow, func(l *link) (progress bool, err error) {
		call := s.read(wirecall.OpScan)
		call.MaxStaleness = s.staleness()
		call.Scan = *r
		var sessions wirecall.Sessions
		err = l.invoke(ctx, call, func(item wirecall.Item) (err error) {
			var step store.Records
			var problem error
			switch item.Kind {
			case wirecall.KindSessions:
				sessions, err = item.Sessions()
				return err
			case wirecall.KindStep:
				step, err = item.Step(s.d.schema)
				sessions.Set(step.Cursor)
				r.Last = nil
				pinAmendments(r, step.Cursor)
			case wirecall.KindEvent:
				var e report.Event
				if err = item.JSON(&e); err == nil && r.OnEvent != nil {
					r.OnEvent(e)
				} else if err == nil && r.OnNote != nil {
					r.OnNote(e.Note)
				}
				return err
			case wirecall.KindProblem:
				var p wirecall.Problem
				err = item.JSON(&p)
				step.Cursor, problem = p.Cursor, &p.Failure
			default:
				return nil
			}
			if err != nil {
				return err
			}
			progress = progress || !slices.Equal(r.Resume, step.Cursor)
			r.From, r.To, r.Resume = nil, nil, slices.Clone(step.Cursor)
			r.Limit -= min(r.Limit, uint64(step.Len()))
			if err = emit(step, problem); err == nil && limited && r.Limit == 0 {
				err = endScan(r.Resume, emit)
			}
			if err != nil {
				return finalError{err}
			}
			return nil
		})
		if errors.Is(err, stream.ErrRange) && r.Resume != nil { // this node is behind the cursor
			err = unfitError{err}
		}
		return progress, err
	})
}

// pinAmendments makes a scan that continues on another connection apply the same amendments.
func pinAmendments(r *store.ScanRequest, first store.Cursor) {
	if r.Amendments != "apply" || r.AmendmentsTo != nil {
		return
	}
	for _, span := range first {
		r.AmendmentsTo = append(r.AmendmentsTo, span.End)
	}
}

// endScan emits the last checkpoint of a scan that has reached its limit.
func endScan(cursor store.Cursor, emit stepFunc) error {
	if err := emit(store.Records{Cursor: cursor}, nil); err != nil {
		return err
	}
	return errStopped
}

// Wait implements report.Source.
func (s source) Wait(ctx context.Context, index int, next stream.Seq) error {
	if s.set {
		s = s.d.members()[index].source
	}
	for step, err := range s.Scan(ctx, store.ScanRequest{From: &next, Follow: true, Limit: 1}) {
		if step.Cursor == nil {
			return err
		}
	}
	return nil
}
