package client

import (
	"context"
	"errors"
	"slices"

	"example.com/ledger/internal/engine/unique"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// guarding is what a pipeline asks of each server that it appends to.
type guarding struct {
	rule    unique.Rule
	known   uint64 // the producer checks the records below; guarded by appends.mu
	lineage uint64 // in which that number counts
}

// Guard makes the server check the pipeline's batches against those of other producers. It precedes the first Send.
func (p *pipeline) Guard(ctx context.Context, r unique.Rule, known stream.Seq) error {
	select {
	case p.opening <- struct{}{}:
		defer func() { <-p.opening }()
	case <-ctx.Done():
		return ctx.Err()
	}
	p.appends.mu.Lock()
	p.guarding = &guarding{rule: r, known: uint64(known), lineage: p.opened.Lineage}
	lineage := p.appends.lineage
	p.appends.mu.Unlock()
	p.client.mu.Lock()
	l := p.client.link
	p.client.mu.Unlock()
	l.mu.Lock()
	handle := l.handles[p.wireStream]
	l.mu.Unlock()
	if handle == 0 {
		return nil // the next handle is guarded when it is opened
	}
	err := p.guardHandle(ctx, l, handle, lineage)
	if errors.Is(err, errLost) || errors.Is(err, wire.ErrShutdown) {
		l.fail(errLost)
		return nil
	}
	return err
}

// guardHandle sends the stream's rule, if it has one. lineage is that of the handle.
// The caller holds s.opening.
func (s *wireStream) guardHandle(ctx context.Context, l *link, handle uint32, lineage uint64) error {
	g := s.guarding
	if g == nil {
		return nil
	}
	s.appends.mu.Lock()
	if g.lineage != lineage { // other records may have the numbers of those that the producer has seen
		g.known, g.lineage = 0, lineage
	}
	m := &protocol.Unique{Handle: handle, AllowGaps: g.rule.AllowGaps, Known: g.known, Window: g.rule.Window,
		Fields: g.rule.Fields}
	s.appends.mu.Unlock()
	return l.call(ctx, m, new(protocol.Unique))
}

// noteStored extends what the producer knows by a batch of its own. appends.mu must be held.
func (g *guarding) noteStored(first uint64, count uint32) {
	if g != nil && g.known == first {
		g.known += uint64(count)
	}
}

// keyRefusal returns the outcome of a batch that the server has refused for a key, and otherwise nil.
func (p *batch) keyRefusal(err error) error {
	r, ok := errors.AsType[*unique.Refusal](err)
	if !ok || r.Record < 0 || r.Record >= int(p.count) {
		return nil
	}
	isOutside := func(record int) bool { return record <= r.Record || record >= int(p.count) }
	later := slices.DeleteFunc(r.Later, isOutside)
	return &unique.Refusal{Err: r.Err, Record: r.Record, Later: later, Rows: slices.Clone(p.rows)}
}

// SurveyKeys is unique.NewSurvey at the server.
func (p *part) SurveyKeys(ctx context.Context, fields []string, after int64) (unique.Survey, error) {
	return wirecall.OpKeys.Send(ctx, p, wirecall.Request{Fields: fields, After: after})
}
