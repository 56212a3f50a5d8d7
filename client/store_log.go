package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
	"example.com/ledger/wire"
)

// A part is one partition or plain stream of a driver. It implements store.Log.
type part struct {
	store.Extension
	wirecall.Log
	source
	batchMax atomic.Int64
	maxAge   atomic.Int64

	durability stream.Durability // at Open

	busy   *semaphore.Weighted // guards the handles, which are opened on first use
	reader *wireStream
	writer *wireStream
}

// locked calls f with exclusive access to the handles.
func (p *part) locked(ctx context.Context, f func() error) error {
	if err := p.busy.Acquire(ctx, 1); err != nil {
		return err
	}
	defer p.busy.Release(1)
	if p.d.ctx.Err() != nil {
		return ErrClosed
	}
	return f()
}

// handle returns the handle for requests other than appends.
func (p *part) handle(ctx context.Context) (s *wireStream, err error) {
	err = p.locked(ctx, func() (err error) {
		if p.reader == nil {
			err = p.d.whileOpen(ctx, func(ctx context.Context) (err error) {
				p.reader, err = p.d.client.open(ctx, p.name, streamOptions{ID: p.id}, false)
				return err
			})
		}
		s = p.reader
		return err
	})
	return s, err
}

func (p *part) close() {
	_ = p.busy.Acquire(context.Background(), 1) // fails only if the context ends
	defer p.busy.Release(1)
	for _, s := range []*wireStream{p.reader, p.writer} {
		if s != nil {
			s.release()
		}
	}
}

// ID implements store.Log.
func (p *part) ID() [16]byte { return p.id }

// Source implements store.Log.
func (p *part) Source() report.Source { return p.source }

// Describe implements store.Log.
func (p *part) Describe(ctx context.Context) (store.Description, error) {
	d, err := wirecall.OpDescribe.Send(ctx, p, wirecall.Request{})
	d.Config.Schema = cmp.Or(d.Config.Schema, p.d.schema)
	d.Stats.FilesErr, d.Stats.ConsumersErr = d.FilesErr.Err(), d.ConsumersErr.Err()
	return d.Description, err
}

// Imports implements store.Log.
func (p *part) Imports(ctx context.Context) ([]byte, error) {
	file, err := wirecall.OpImports.Send(ctx, p, wirecall.Request{})
	if errors.Is(err, wire.ErrAccess) { // the append role is enough for a writer
		file, err = wirecall.OpImports.Send(ctx, p, wirecall.Request{Write: true})
	}
	return file, err
}

// Seal implements store.Log.
func (p *part) Seal(ctx context.Context) (from, to stream.Seq, err error) {
	sealed, err := wirecall.OpSeal.Send(ctx, p, wirecall.Request{})
	return sealed.First, sealed.End, err
}

// Alter implements store.Log.
func (p *part) Alter(ctx context.Context, c stream.Change) (store.Config, error) {
	config, err := wirecall.OpAlter.Send(ctx, p, wirecall.Request{Change: c})
	if err == nil {
		p.setBatchMax(2 * config.Capacity)
	}
	return config, err
}

// Verify implements store.Log.
func (p *part) Verify(ctx context.Context, progress func(done, total int64)) (*verify.Report, error) {
	result := new(verify.Report)
	err := p.d.attempt(ctx, func(l *link) error {
		return l.invoke(ctx, p.read(wirecall.OpVerify.Name), func(item wirecall.Item) (err error) {
			if item.Kind != wirecall.KindProgress {
				return into(result)(item)
			}
			var n [2]int64
			if err = item.JSON(&n); err == nil {
				progress(n[0], n[1])
			}
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	return result, nil
}

// Evidence implements evidencecall.Runner. Package store/audit is the API.
func (p *part) Evidence(ctx context.Context, e evidencecall.Request) (a evidencecall.Response, err error) {
	r := p.read(wirecall.OpEvidence)
	r.Evidence = &e
	if e.Do == evidencecall.NewGeneration { // a retry would start another one
		err = p.d.attempt(ctx, func(l *link) error {
			err := l.invoke(ctx, r, into(&a))
			if errors.Is(err, errLost) || errors.Is(err, ErrFateUnknown) {
				return finalError{fmt.Errorf("%w: %w", errChangeUnknown, err)}
			}
			return err
		})
	} else {
		err = p.d.do(ctx, r, 0, &a)
	}
	a.Remote = true
	return a, err
}
