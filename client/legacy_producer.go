package client

import (
	"context"
	"errors"

	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A legacyProducer has its own connection: a legacy server reserves a producer ID until that ends.
type legacyProducer struct {
	*Stream
	unhook func() bool
}

func (p *part) closeProducer() {
	if p.producer != nil {
		p.producer.unhook()
		_ = p.producer.client.Close() // never fails
		p.producer = nil
	}
}

// openProducer replaces the part's producer. The caller holds p.busy.
func (p *part) openProducer(ctx context.Context, id stream.ProducerID, fresh bool) error {
	p.closeProducer()
	return p.d.whileOpen(ctx, func(ctx context.Context) error {
		c, err := Dial(ctx, p.d.client.address, p.d.client.o)
		if err != nil {
			return err
		}
		for try := 0; ; try++ { // the server may not have noticed the end of the previous connection
			s, err := c.open(ctx, p.name, StreamOptions{Producer: id, ID: p.id, Schema: p.d.schema}, fresh)
			if err == nil {
				p.producer = &legacyProducer{s, context.AfterFunc(p.d.ctx, func() { _ = c.Close() })}
				return nil
			}
			if !errors.Is(err, wire.ErrProducerBusy) || try == uncertainTries || pause(ctx, try) != nil {
				return errors.Join(err, c.Close())
			}
		}
	})
}

func (p *part) legacyNewest(ctx context.Context, id stream.ProducerID) (newest uint64, err error) {
	err = p.locked(ctx, func() error {
		err := p.openProducer(ctx, id, false)
		if err == nil {
			newest = p.producer.Newest()
		}
		return err
	})
	return newest, err
}

func (p *part) legacyAppend(ctx context.Context, rows []byte, o stream.AppendOptions) (done store.Appended, err error) {
	err = p.locked(ctx, func() (err error) {
		fresh := o.NewProducer && o.Number == 1
		if p.producer == nil || p.producer.producer != o.Producer || fresh {
			if err := p.openProducer(ctx, o.Producer, fresh); err != nil {
				return err
			}
		}
		a := &p.producer.appends
		a.mu.Lock()
		a.base, a.next = o.Number, o.Number
		a.mu.Unlock()
		if done, err = p.producer.appendBatch(ctx, rows, o.At); err != nil {
			p.closeProducer() // the batch may still be queued
		}
		return err
	})
	return done, err
}
