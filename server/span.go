package server

import (
	"context"
	"errors"
	"math"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// span answers a Span.
func (c *conn) span(ctx context.Context, m *protocol.Span) (protocol.Message, error) {
	o, err := c.find(m.Handle, RoleRead)
	if err != nil {
		return nil, err
	}
	if err := o.fresh(ctx); err != nil {
		return nil, err
	}
	select { // one of a connection's Spans at a time
	case c.records <- struct{}{}:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	ctx, done := wait.Releasing(ctx, stallTime, func() { <-c.records })
	defer done()
	answer := *m
	err = o.with(ctx, func(h *Handle) error {
		n, err := h.during(ctx).Snapshot()
		if err != nil {
			return err
		}
		defer n.Close()
		within := query.Ge("ts", m.Since)
		if m.Until != math.MaxInt64 {
			within = query.And(within, query.Lt("ts", m.Until))
		}
		f, err := query.NewFilter(n.Schema(), within)
		if err != nil {
			return err
		}
		from, to, err := spanOf(ctx, n, f, stream.Seq(m.From), min(stream.Seq(m.To), n.End()))
		answer.From, answer.To = uint64(from), uint64(to)
		return err
	})
	if err != nil {
		return nil, err
	}
	return &answer, nil
}

// A piece is what one segment has of a range, or a range that is gone.
type piece struct {
	stream.Part
	gone bool
}

// spanOf returns the smallest range within [from, to) that has all records for which the
// condition holds, and all ranges that are gone. It reads from both ends, up to the first such.
func spanOf(ctx context.Context, n *stream.Snapshot, f *query.Filter,
	from, to stream.Seq) (first, end stream.Seq, err error) {
	var all []piece
	for p, err := range n.Outline(from, to) {
		var gone *stream.DroppedError
		if errors.As(err, &gone) {
			all = append(all, piece{stream.Part{First: max(from, gone.From), End: min(to, gone.To)}, true})
			continue
		}
		if err != nil {
			return 0, 0, err
		}
		all = append(all, piece{p, false})
	}
	for i, p := range all {
		lo, hi, err := p.span(ctx, f)
		if err != nil {
			return 0, 0, err
		}
		if lo == hi {
			continue
		}
		for k := len(all) - 1; k > i; k-- {
			if a, b, err := all[k].span(ctx, f); err != nil || a < b {
				return lo, b, err
			}
		}
		return lo, hi, nil
	}
	return from, from, nil
}

// span is spanOf for one piece; its ends are equal where there is nothing.
func (p piece) span(ctx context.Context, f *query.Filter) (first, end stream.Seq, err error) {
	if p.gone {
		return p.First, p.End, nil
	}
	if !f.May(p.Part) {
		return 0, 0, context.Cause(ctx)
	}
	g, err := p.Acquire()
	if errors.Is(err, stream.ErrDropped) {
		return p.First, p.End, nil
	}
	if err != nil {
		return 0, 0, err
	}
	defer p.Release()
	at, err := f.Select(nil, g)
	if err != nil || len(at) == 0 {
		return 0, 0, errors.Join(err, context.Cause(ctx))
	}
	return p.First + stream.Seq(at[0]), p.First + stream.Seq(at[len(at)-1]) + 1, nil
}
