package main

import (
	"context"
	"errors"
	"log"

	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

var matcherID = stream.ProducerID{'m', 'a', 't', 'c', 'h', 'e', 'r'}

// A lane is the matcher's way into one partition of the fills.
type lane struct {
	fills  stream.Typed[shapes.Fill]
	number uint64 // of its newest batch
	order  uint32 // the last one that has a fill there
	batch  []shapes.Fill
}

// matcher reads the orders as a named consumer and fills each at its price (a real book is
// in examples/exchange). The fills of a batch go to all partitions without waiting for any
// disk, and then it waits once for all.
//
// An order may come again after a kill: then its partition has a fill of it, or of a later
// one. The batch's number keeps an append from being made twice whose answer was not heard.
func matcher(ctx context.Context, dir string) (err error) {
	fills, err := await(ctx, func() (*partition.Stream, error) { return openFills(dir) })
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, fills.Close()) }()
	lanes := make([]lane, fills.Len())
	for i := range lanes {
		if err := lanes[i].resume(fills.Partition(i)); err != nil {
			return err
		}
	}
	r, err := await(ctx, func() (*stream.Reader, error) { return stream.OpenReader(ordersDir(dir)) })
	if err != nil {
		return err
	}
	defer r.Close()
	var orders []shapes.Order
	for batch, err := range r.Consume(ctx, "matcher", stream.ConsumeOptions{}) {
		if isRewind(err) {
			continue
		}
		if err != nil {
			return err
		}
		if orders, err = stream.Records(orders[:0], batch); err != nil {
			return err
		}
		for _, o := range orders {
			to := &lanes[partition.Of(uint64(o.Sym), len(lanes))]
			if o.Order > to.order {
				to.order = o.Order
				to.batch = append(to.batch, shapes.Fill{Taker: o.Order, Sym: o.Sym, Side: o.Side, Px: o.Px, Qty: o.Qty})
			}
		}
		var appended []partition.Range
		for i := range lanes {
			end, err := lanes[i].send()
			if err != nil {
				return err
			}
			appended = append(appended, partition.Range{Partition: i, End: end})
		}
		if err := fills.WaitDurable(ctx, appended); err != nil {
			return err
		}
	}
	return nil
}

// resume finds out how far the matcher is in a partition.
func (l *lane) resume(s *stream.Stream) error {
	if err := s.SetRetention(retention.Policy{KeepRecords: 1 << 19}); err != nil {
		return err
	}
	var err error
	if l.fills, err = stream.Bind[shapes.Fill](s); err != nil {
		return err
	}
	was, err := s.Producer(matcherID)
	if errors.Is(err, stream.ErrProducerUnknown) {
		return nil // it has filled nothing there
	}
	if err == nil {
		err = s.WaitDurable(context.Background(), was.End)
	}
	if err != nil {
		return err
	}
	snap, err := s.Snapshot()
	if err != nil {
		return err
	}
	defer snap.Close()
	last := make([]shapes.Fill, 1)
	_, err = l.fills.Read(last, snap, was.End-1)
	l.number, l.order = was.Newest, last[0].Taker
	return err
}

// send appends the fills of a batch, if there are any, and returns the partition's end.
func (l *lane) send() (end stream.Seq, err error) {
	if len(l.batch) == 0 {
		return 0, nil
	}
	l.number++
	_, end, err = l.fills.AppendWith(l.batch, stream.AppendOptions{Producer: matcherID,
		Number: l.number, Async: true})
	l.batch = l.batch[:0]
	return end, err
}

// isRewind logs the error with which a consumer learns of a restore. Its loop then continues with the records that
// have the lost sequence numbers now. A program that exits instead gets the same error at its next start.
func isRewind(err error) bool {
	rewound := errors.Is(err, stream.ErrRewound)
	if rewound {
		log.Print(err)
	}
	return rewound
}
