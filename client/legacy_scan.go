package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// reverseBytes is how much a reverse scan reads at a time.
const reverseBytes = 1 << 20

// oldest returns the first sequence number after the dropped prefix of a newly opened stream.
// The record may be in the bucket or unreadable.
func (s *Stream) oldest(ctx context.Context) (first stream.Seq, _ error) {
	if s.opened.First == 0 {
		return 0, nil
	}
	for _, err := range s.Range(ctx, 0, stream.Seq(s.opened.First)) {
		gap, dropped := errors.AsType[*stream.DroppedError](err)
		if !dropped || errors.Is(err, stream.ErrTiered) {
			break
		}
		first = gap.To
	}
	return first, ctx.Err()
}

// resolve returns the range of a scan of a newly opened stream.
func (s *Stream) resolve(ctx context.Context, r store.ScanRequest) (span store.Span, err error) {
	span = store.Span{Next: stream.Position{Stream: s.ID(), Lineage: s.opened.Lineage}}
	span.End = min(stream.Seq(s.opened.Published), *cmp.Or(r.To, new(stream.Seq(protocol.AnySeq))))
	switch {
	case r.Follow && (r.Reverse || r.To != nil):
		err = &report.ArgumentError{Message: "--follow cannot be combined with --reverse or --to"}
	case len(r.Resume) == 0 && r.From == nil:
		span.Next.Seq, err = s.oldest(ctx)
	case len(r.Resume) == 0:
		span.Next.Seq = *r.From
	case r.From != nil || r.To != nil:
		err = &report.ArgumentError{Message: "a cursor has its own range: leave out --from and --to"}
	case len(r.Resume) > 1 || r.Resume[0].Next.Stream != s.ID():
		err = fmt.Errorf("%w: the cursor does not belong to %s", stream.ErrStreamChanged, s.name)
	case r.Follow:
		span.Next = r.Resume[0].Next
	default:
		span = r.Resume[0]
	}
	return span, err
}

// withinTimes narrows a span to the request's times. The result includes all gaps.
func (s *Stream) withinTimes(ctx context.Context, span store.Span,
	r store.ScanRequest) (from, to stream.Seq, err error) {
	from, to = span.Next.Seq, span.End
	changed := span.Next.Lineage != s.opened.Lineage || uint64(to) > s.opened.Published
	if r.Since == nil && r.Until == nil || from >= to || changed {
		return from, to, nil
	}
	since, until := cmp.Or(r.Since, new(int64(math.MinInt64))), cmp.Or(r.Until, new(int64(math.MaxInt64)))
	if from, to, err = s.Span(ctx, from, to, *since, *until); from == to {
		from, to = span.End, span.End
	}
	return from, to, err
}

// legacyFetch is fetch with Read and Tail requests.
func (s source) legacyFetch(ctx context.Context, r store.ScanRequest, emit stepFunc) error {
	h, err := s.openHandle(ctx)
	if err != nil {
		return err
	}
	defer h.release()
	scan := &legacyScan{s: h, emit: emit}
	if scan.Span, err = h.resolve(ctx, r); err != nil {
		return err
	}
	from, to, err := h.withinTimes(ctx, scan.Span, r)
	if err == nil {
		err = scan.step(nil, nil)
	}
	if err != nil {
		return err
	}
	if scan.Next.Seq = from; r.Reverse {
		for scan.End = to; err == nil && from < scan.End; {
			err = scan.backward(ctx)
		}
	} else if r.Follow {
		err = scan.forward(ctx, protocol.AnySeq)
	} else if from < to {
		err = scan.forward(ctx, to)
	}
	if err != nil {
		return err
	}
	scan.Next.Seq = max(scan.Next.Seq, scan.End)
	return scan.step(nil, nil)
}

type legacyScan struct {
	store.Span
	s    *Stream
	emit stepFunc
}

func (x *legacyScan) step(rows []byte, problem error) error {
	var r store.Records
	if len(rows) > 0 {
		r = store.FromRows(x.s.schema, rows, nil)
	}
	r.Cursor = store.Cursor{x.Span}
	return x.emit(r, problem)
}

// read yields a range. A node that does not have all of it yet is asked again.
func (x *legacyScan) read(ctx context.Context, from, to stream.Seq, f func(Batch, error) error) error {
	for try := 0; try <= uncertainTries; try++ {
		m := protocol.Read{Follow: to == protocol.AnySeq, From: uint64(from), To: uint64(to), Lineage: x.Next.Lineage}
		for b, err := range x.s.read(ctx, m) {
			if gap, ok := errors.AsType[*stream.DroppedError](err); ok {
				b.First, b.next = gap.From, x.Next
				b.next.Seq = gap.To
			} else if rewound, ok := errors.AsType[*stream.RewoundError](err); ok {
				b.next, to = x.Next, 0 // the stream may be shorter now
				b.next.Seq = rewound.To
			} else if err != nil {
				return err
			}
			if err := ctx.Err(); err != nil {
				return err
			}
			if err := f(b, err); err != nil {
				return err
			}
			from = b.next.Seq
		}
		if from >= to {
			return nil
		}
		if err := pause(ctx, try); err != nil {
			return err
		}
	}
	return fmt.Errorf("%w: the cursor is ahead of this copy of the stream", stream.ErrRange)
}

// forward follows the stream if to is protocol.AnySeq.
func (x *legacyScan) forward(ctx context.Context, to stream.Seq) error {
	return x.read(ctx, x.Next.Seq, to, func(b Batch, problem error) error {
		if x.Next = b.next; to == protocol.AnySeq && problem == nil {
			x.End = b.Published
		}
		if err := x.step(b.Rows, problem); err != nil {
			return err
		}
		return x.step(nil, nil)
	})
}

// backward emits the last records of the span, newest first.
func (x *legacyScan) backward(ctx context.Context) error {
	width := x.s.schema.Width()
	from := x.End - min(x.End-x.Next.Seq, stream.Seq(reverseBytes/width))
	var batches []Batch
	var gaps []error
	err := x.read(ctx, from, x.End, func(b Batch, problem error) error {
		if batches, gaps = append(batches, b), append(gaps, problem); errors.Is(problem, stream.ErrRewound) {
			return problem
		}
		return nil
	})
	for i := len(batches) - 1; err == nil && i >= 0; i-- {
		records := slices.Collect(slices.Chunk(batches[i].Rows, width))
		slices.Reverse(records)
		x.End = batches[i].First
		err = x.step(slices.Concat(records...), gaps[i])
	}
	return err
}
