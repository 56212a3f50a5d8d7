package store

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/stream"
)

// Last returns the last record stored under the producer's name: one value for a typed producer, or the bytes of one
// row for a Producer[byte]. The result is empty only if nothing has been stored under the name. Call Last before the
// first Send, and use a field of the record to find where to resume the input. On a server, Last needs the read role.
//
// The error is stream.ErrDropped if the record is gone, and stream.ErrProducerUnknown if the stream may have forgotten
// the name.
func (p *Producer[T]) Last(ctx context.Context) (record []T, err error) {
	err = p.sender.last(ctx, func(r Records) (err error) {
		record, err = p.decode(ctx, r)
		return err
	})
	return record, err
}

func (p *sender) last(ctx context.Context, visit func(Records) error) error {
	if p.name == "" {
		return p.named(fmt.Errorf("%w: only a producer with a name can resume", stream.ErrOption))
	}
	batch, err := p.s.log().NewestBatch(ctx, producerID(p.name))
	switch {
	case err != nil:
		return p.named(err)
	case batch.Forgotten && !p.options.New:
		return p.named(stream.ErrProducerUnknown)
	case batch.Newest == 0:
		return nil
	case batch.End == 0:
		return p.named(fmt.Errorf("%w: the place of its last record is no longer known", stream.ErrDropped))
	}
	seq := batch.End - 1
	request := ScanRequest{From: &seq, To: &batch.End, OnNote: noNotes}
	for records, err := range p.s.fresh().Scan(ctx, request) {
		if errors.Is(err, stream.ErrCompacted) {
			break
		}
		if err != nil {
			return p.named(fmt.Errorf("its last record: %w", err))
		}
		if records.Len() > 0 {
			return visit(records)
		}
	}
	return p.named(&stream.DroppedError{From: seq, To: batch.End, Reason: "its last record is gone"})
}
