package client

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A pipeline is a Stream as a store.Pipeline.
type pipeline struct {
	store.Extension
	*Stream
}

// OpenPipeline implements store.Log.
func (p *part) OpenPipeline(ctx context.Context, id stream.ProducerID, o store.ProducerOptions) (store.Pipeline, error) {
	c, anonymous := p.d.client, id == stream.ProducerID{}
	options := StreamOptions{Producer: id, Takeover: o.Takeover, NewProducer: o.New, StopOnError: true,
		ID: p.id, Schema: p.d.schema}
	var s *Stream
	err := p.d.whileOpen(ctx, func(ctx context.Context) error {
		l, err := c.live(ctx)
		if err != nil {
			return err
		}
		if !anonymous && !l.welcome.Calls { // such a server frees a name only with the connection
			return fmt.Errorf("a producer with a name: %w", errLegacy)
		}
		for try := 0; ; try++ { // the server frees a name shortly after its producer is closed
			s, err = c.open(ctx, p.name, options, anonymous)
			if !errors.Is(err, wire.ErrProducerBusy) || try == uncertainTries || pause(ctx, try) != nil {
				return err
			}
		}
	})
	if err != nil {
		return nil, err
	}
	if s.ReadOnly() {
		s.release()
		if _, err := p.Producer(ctx, id); errors.Is(err, wire.ErrAccess) { // a handle does not give the reason
			return nil, err
		}
		return nil, wire.ErrReadOnly
	}
	s.opened.BatchMax = rowsMax // the capacity can change while the handle is open
	return pipeline{Stream: s}, nil
}

// Send implements store.Pipeline.
func (p pipeline) Send(ctx context.Context, rows []byte) (store.Receipt, error) {
	pending, err := p.AppendAsync(ctx, rows)
	if err != nil {
		return nil, err
	}
	return (*receipt)(pending), nil
}

// Close implements store.Pipeline.
func (p pipeline) Close() { p.release() }

// A receipt is a Pending as a store.Receipt. It never withdraws the batch, because that would end the producer.
type receipt Pending

// Await implements store.Receipt.
func (r *receipt) Await(ctx context.Context) bool {
	select {
	case <-r.done:
		return true
	default:
	}
	select {
	case <-r.done:
		return true
	case <-ctx.Done():
		return false
	}
}

// Result implements store.Receipt.
func (r *receipt) Result() (a store.Appended, err error) {
	a.First, a.End = r.first, r.end
	a.Repeated = r.repeated && !r.unknown // otherwise an earlier attempt of this producer stored it
	return a, r.err
}
