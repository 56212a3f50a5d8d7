package server

import (
	"context"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/access"
	"example.com/ledger/internal/host"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A servedPart is the host.Part of a served.
type servedPart struct {
	s            *served
	h            *Handle
	need         host.Need
	endVerifying func()
}

func (p *servedPart) Dir() (string, error) { return p.h.Dir(), nil }

func (p *servedPart) Name() string { return p.h.Name() }

func (p *servedPart) View(ctx context.Context) (host.View, error) { return p.h.during(ctx), nil }

func (p *servedPart) Await(ctx context.Context, next stream.Seq) error { return p.h.Await(ctx, next) }

func (p *servedPart) Writer() host.Writer { return requestWriter{p.h.writer, p.h} }

// ReplicatedProducers returns the file of the stream's producers as this node has applied them. Package host asks.
func (p *servedPart) ReplicatedProducers(ctx context.Context) ([]byte, error) {
	w, ok := p.h.writer.(nodeWriter)
	if !ok {
		return nil, nil
	}
	return cluster.Internal(access.Key{}).ProducersFile(ctx, w.node, p.h.Name())
}

func (p *servedPart) Complete(_ context.Context, d *store.Description) {
	first := d.Config.FirstSeq
	d.Config = store.ConfigOf(p.h.Settings())
	d.Config.FirstSeq = first
	_, d.Counters = p.h.View.(*stream.Stream)
}

func (p *servedPart) Maintain(ctx context.Context, f func(host.Maintainer) error) error {
	return p.h.writer.Maintain(ctx, p.s.who.Name(), f)
}

// Release checks a reader's role again, because what it has read may be newer than the role's end.
func (p *servedPart) Release() error {
	p.endVerifying()
	p.h.Release()
	if p.need != host.NeedRead {
		return nil
	}
	return p.s.allow(p.need, p.h.Name())
}
