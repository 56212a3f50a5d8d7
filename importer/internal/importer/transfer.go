package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// batchesAhead is how many batches may be on their way to one target. However many producers a stream has, it
// remembers that many of each, so all of them are recognized when they are sent again after a reconnect.
const batchesAhead = 16

// lanesMax is the size of the largest set that gets pipelines. Each takes one of a connection's 1,024 handles.
const lanesMax = 256

// A remoteLog is a store.Log at a server. An append in a directory does not wait, so it needs no pipeline.
type remoteLog interface {
	AppendAhead(ctx context.Context, o stream.AppendOptions) (store.Pipeline, error)
}

// A transfer appends the batches of one input.
type transfer struct {
	*sender
	in       *input
	producer *progress // nil for batches without numbers
	extend   bool      // they follow the producer's stored batches, which are otherwise the first ones and skipped
	lanes    []lane    // by target
}

// A lane is the state of a transfer to one target. Batches go one at a time until the target has appended one: only
// those can be partly stored or of a forgotten producer, and an import that trails another one gains nothing.
type lane struct {
	leading    bool           // the target has appended the last batch that it answered
	pipeline   store.Pipeline // nil until then
	sent       []sentBatch    // to the pipeline and not counted yet, oldest first
	uncompared error          // if the target has forgotten the checksum of the last batch so far
}

// A sentBatch keeps its rows, which are counted when the batch is acknowledged.
type sentBatch struct {
	store.Receipt
	rows []byte
}

// transfer appends an input's batches according to its plan.
func (s *sender) transfer(ctx context.Context, in *input) error {
	t := &transfer{s, in, in.plan.producer, in.plan.extend, make([]lane, len(s.targets))}
	err := s.im.kept(in, func(src recordSource) error {
		return s.cut(ctx, src, s.layout, s.encode, func(i int, number uint64, rows []byte) error {
			return t.put(ctx, i, number, rows)
		})
	})
	var uncompared error
	for i := range t.lanes { // also after an error, so that the report counts what was appended
		failure := t.drain(ctx, i)
		if err == nil || errors.Is(failure, store.ErrFateUnknown) && errors.Is(failure, err) {
			err = failure
		}
		uncompared = errors.Join(uncompared, t.lanes[i].uncompared)
	}
	if err != nil {
		return err
	}
	return uncompared
}

// put sends a batch to target i, unless that is known to have it.
func (t *transfer) put(ctx context.Context, i int, number uint64, rows []byte) error {
	o := stream.AppendOptions{Async: true}
	var u unreadable
	if p := t.producer; p != nil {
		if number == p.newest[i]+1 {
			u = p.unchecked[i]
		}
		o.Producer, o.Number = p.id, number
		if t.extend {
			o.Number += p.newest[i]
		} else if number <= p.newest[i] {
			t.im.report.There += uint64(len(rows) / t.im.width)
			return nil
		}
	}
	if err := t.prepare(ctx, i, o); err != nil {
		return err
	}
	if l := &t.lanes[i]; l.pipeline != nil {
		receipt, err := l.pipeline.Send(ctx, t.guarded(rows))
		if err == nil {
			l.sent = append(l.sent, sentBatch{receipt, slices.Clone(rows)})
			return nil
		}
		if earlier := t.drain(ctx, i); earlier != nil { // the failure that has ended the pipeline
			return earlier
		}
		return err
	}
	done, err := t.appendAfter(ctx, i, t.in, u, rows, o)
	if errors.Is(err, stream.ErrProducerUnknown) && (t.im.o.Again || t.im.o.Dedupe) && o.Number == 1 {
		t.producer = nil // neither depends on what the target has forgotten
		done, err = t.append(ctx, i, rows, stream.AppendOptions{Async: true})
	}
	return t.count(i, rows, done, err)
}

// prepare makes room in target i's pipeline for the batch with the options o, or opens or closes the pipeline.
func (t *transfer) prepare(ctx context.Context, i int, o stream.AppendOptions) error {
	l := &t.lanes[i]
	if err := t.await(ctx, i, batchesAhead-1); err != nil {
		return err
	}
	if !l.leading {
		return t.drain(ctx, i)
	}
	part, ok := t.targets[i].(*store.Stream)
	if !ok || l.pipeline != nil || t.waits || len(t.lanes) > lanesMax {
		return nil
	}
	log, err := part.Log(ctx, "an import's batch")
	remote, ok := log.(remoteLog)
	if !ok || err != nil {
		return err
	}
	if t.expected != nil {
		o.At = &t.expected[i]
	}
	l.pipeline, err = remote.AppendAhead(ctx, o)
	return err
}

// await counts the oldest batches in target i's pipeline until at most keep are left.
func (t *transfer) await(ctx context.Context, i, keep int) error {
	for l := &t.lanes[i]; len(l.sent) > keep; {
		oldest := l.sent[0]
		l.sent = l.sent[1:]
		appended, err := oldest.Wait(ctx)
		done := []store.Appended{appended}
		if t.expected != nil {
			err = t.advance(i, done, err)
		}
		if err := t.count(i, oldest.rows, done, err); err != nil {
			l.sent = nil // they fail with it
			return err
		}
	}
	return nil
}

// drain counts all batches in target i's pipeline, and closes it.
func (t *transfer) drain(ctx context.Context, i int) error {
	err := t.await(ctx, i, 0)
	if l := &t.lanes[i]; l.pipeline != nil {
		l.pipeline.Close()
		l.pipeline = nil
	}
	return err
}

// count adds the outcome of a batch to the report.
func (t *transfer) count(i int, rows []byte, done []store.Appended, err error) error {
	l, report, count := &t.lanes[i], &t.im.report, uint64(len(rows)/t.im.width)
	l.leading, l.uncompared = false, nil
	switch {
	case errors.Is(err, stream.ErrProducerWindow) && !t.extend: // the same import is far ahead elsewhere
		l.uncompared = err
		report.There += count
		return nil
	case errors.Is(err, stream.ErrProducerUnknown):
		return fmt.Errorf("%w; it may have been imported long ago; --again appends it once more", err)
	case err != nil:
		return err
	case done[0].Repeated && t.producer != nil: // the same import is running elsewhere
		report.There += count
		return nil
	case report.Appended == 0:
		report.First = done[0].First
	}
	l.leading = true
	report.Appended += count
	return nil
}
