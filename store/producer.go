package store

import (
	"context"
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"strings"
	"time"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/stream"
)

// Errors of producers. They are the same values as in the packages wire and client.
var (
	// ErrProducerBusy means that another open producer has the name.
	ErrProducerBusy = producer.ErrBusy
	// ErrFenced means that another producer has taken the name over.
	ErrFenced = producer.ErrFenced
	// ErrFateUnknown means that a batch may or may not be stored. The next producer with the same name can find out.
	ErrFateUnknown = producer.ErrFateUnknown
)

// ProducerOptions configure a producer that has a name.
type ProducerOptions struct {
	// Takeover fences all earlier producers with the same name, connected or not: they fail with ErrFenced from then
	// on, even after a restart or failover of the server.
	Takeover bool
	// New declares that no producer with this name has ever stored a batch. A stream that has forgotten old producers
	// cannot tell a new name from a forgotten one, and may refuse the name with stream.ErrProducerUnknown unless New is
	// set. Setting New for a name that was used before can store batches twice.
	New bool
	// Unique names an ID or integer field whose values must not repeat, such as "client_order_id". With two fields, as
	// in "account,client_order_id", each ID must be unique within its account. An empty or zero ID is not checked.
	//
	// A batch that repeats a value within the stream or partition is refused with a *DuplicateError, usually by Send.
	// On a server, Pending.Wait returns the error instead in two cases: another writer stored the value after this
	// producer opened, or retention has dropped the earlier record.
	Unique string
	// Window limits how far back the Unique check looks: with one hour, a value may repeat once its earlier record's ts
	// is an hour older than the new record's. Values inside the longest Window of any producer are saved when retention
	// drops their records. With a Window of 0, all records are checked, at the cost of one lookup per batch, so the
	// stream must not drop any.
	Window time.Duration
	// AllowGaps accepts the risk of duplicates where the check cannot know all earlier values. By default, a batch fails
	// with ErrKeysGone if values inside its Window were lost. And OpenProducer fails with stream.ErrOption if compaction
	// can remove values, if retention can and there is no Window, or if Unique lacks the key of a partition set.
	AllowGaps bool
}

// A Producer appends batches in order and exactly once, without waiting for a batch before it sends the next. It
// numbers the batches itself, and resends them after a reconnect or failover. It is safe for concurrent use.
//
// The first batch that fails stops the producer: Send and Flush return its error from then on. The exception is a batch
// refused by the Unique check. To resume, open a producer with the same name, and continue after the record that Last
// returns. A Sealed or Os stream can lose acknowledged batches in a crash; Last and Newest then reflect the batches
// that survived.
type Producer[T any] struct {
	sender *sender
	// encode converts values to rows, and may reuse or replace buffer.
	encode func(ctx context.Context, buffer *[]byte, values []T) (codeguard.Rows, error)
	decode func(context.Context, Records) ([]T, error)
}

// OpenProducer returns a producer of records in row format.
//
// A name of 32 hexadecimal digits, with or without dashes, is the producer's ID. For any other name, the ID is the
// version 5 UUID of "ledger:producer:" and the name, in the URL namespace. Only one producer at a time can use a name.
// A second gets ErrProducerBusy (a server waits about two seconds first), or stream.ErrLocked if another process writes
// the directory. A name belongs to a plain stream or one partition. If the stream has forgotten the name (see
// stream.ProducersMax), Newest is 0 and the first batch fails with stream.ErrProducerUnknown.
//
// With the name "", the producer is anonymous and cannot be resumed, but it can route records to the partitions of a
// set. If the set grows while batches are in flight, or without this handle's knowledge, the producer may fail with
// partition.ErrKey.
func (s *Stream) OpenProducer(ctx context.Context, name string, o ProducerOptions) (*Producer[byte], error) {
	sender, err := s.openSender(ctx, name, o)
	if err != nil {
		return nil, err
	}
	asRows := func(_ context.Context, _ *[]byte, rows []byte) (codeguard.Rows, error) {
		return codeguard.Rows{Bytes: rows}, nil
	}
	toRows := func(_ context.Context, r Records) ([]byte, error) { return r.AppendRows(nil) }
	return &Producer[byte]{sender, asRows, toRows}, nil
}

// OpenProducer is like Stream.OpenProducer, but the producer takes values of T.
func (t Typed[T]) OpenProducer(ctx context.Context, name string, o ProducerOptions) (*Producer[T], error) {
	sender, err := t.Stream().openSender(ctx, name, o)
	if err != nil {
		return nil, err
	}
	t.integers.noteWriter()
	_, _ = t.integers.currentRisks(ctx) // after a failure, the first Send loads them
	return &Producer[T]{sender, t.producerRows, t.DecodeContext}, nil
}

func (t *Typed[T]) producerRows(ctx context.Context, buffer *[]byte, values []T) (codeguard.Rows, error) {
	if t.codec == nil {
		return codeguard.Rows{Bytes: t.bytes(values)}, t.integers.check(ctx, t.bytes(values))
	}
	rows, err := t.encode(ctx, (*buffer)[:0], values, true)
	*buffer = rows.Bytes
	if err != nil {
		return rows, err
	}
	return rows, t.integers.check(ctx, rows.Bytes)
}

// urlNamespace is the UUID 6ba7b811-9dad-11d1-80b4-00c04fd430c8 of RFC 9562.
const urlNamespace = "\x6b\xa7\xb8\x11\x9d\xad\x11\xd1\x80\xb4\x00\xc0\x4f\xd4\x30\xc8"

// producerID returns the ID for a producer's name, or zero for "". Streams store IDs, so this mapping must not change.
func producerID(name string) (id stream.ProducerID) {
	if name == "" {
		return id
	}
	if b, err := hex.DecodeString(strings.ReplaceAll(name, "-", "")); err == nil && len(b) == len(id) {
		return stream.ProducerID(b)
	}
	sum := sha1.Sum([]byte(urlNamespace + "ledger:producer:" + name))
	id = stream.ProducerID(sum[:len(id)])
	id[6] = id[6]&0x0f | 0x50 // UUID version 5
	id[8] = id[8]&0x3f | 0x80 // the UUID variant of RFC 9562
	return id
}

// Newest returns how many batches were stored under the producer's name before this producer was opened. A program can
// resume by skipping that many input batches, but only if none was refused, because refused batches are not counted.
func (p *Producer[T]) Newest() uint64 { return p.sender.newest }

// Send queues the next batch. It blocks only while 2,048 batches are unacknowledged (a server may allow up to 16,384),
// or while 8 MiB of large batches await a server's acknowledgement. Send may overwrite the seq and ts fields of the
// values. The caller can reuse the slice once Send returns.
//
// After an error the batch is not queued and has no number. The producer stays usable unless an earlier batch has
// failed. A named producer refuses an empty batch with stream.ErrBatchSize, because Newest could not count it.
func (p *Producer[T]) Send(ctx context.Context, values []T) (*Pending, error) {
	if err := p.sender.takeTurn(ctx); err != nil {
		return nil, err
	}
	defer p.sender.endTurn()
	rows, err := p.encode(ctx, &p.sender.buffer, values)
	if err != nil {
		return nil, err
	}
	if len(rows.Bytes) >= p.sender.width {
		if err := p.sender.s.checkAppend(rows.Bytes); err != nil {
			return nil, err
		}
	}
	return p.sender.send(ctx, rows)
}

// Append sends a batch and waits for its outcome, like Send followed by Pending.Wait.
func (p *Producer[T]) Append(ctx context.Context, values []T) ([]Appended, error) {
	pending, err := p.Send(ctx, values)
	if err != nil {
		return nil, err
	}
	return pending.Wait(ctx)
}

// Flush waits until all batches sent before the call are as durable as the stream promises, or returns the error of the
// first batch that failed. If ctx ends first, the error also wraps ErrFateUnknown, and the producer continues.
//
// Flush also returns the ErrDuplicate and ErrKeysGone errors of these batches, except errors that an earlier Wait or
// Flush has returned. If goroutines share a producer, each must confirm its own batches with Wait, because another
// goroutine's Flush could take the error.
func (p *Producer[T]) Flush(ctx context.Context) error { return p.sender.flush(ctx) }

// Close flushes the producer, waiting at most 10 seconds for a server, and then releases the name. A nil error means
// that every batch is stored, except refused batches that Wait or Flush has already reported. Closing the Stream or the
// Store closes its producers in the same way.
func (p *Producer[T]) Close() error { return p.sender.close() }

// A Pending is a batch that Producer.Send has queued. Wait returns its outcome.
type Pending struct {
	sender  *sender
	index   uint64  // how many batches the producer queued before this one
	receipt Receipt // nil for an empty batch; for a partition set, a value of the type routed
	refused bool    // the batch is known to have failed the Unique check; guarded by the sender's mu

	done chan struct{} // nil until Done is called; guarded by the sender's mu
}

// Number returns the batch's number under the producer's name, counting from 1. It is 0 if the batch is known not to be
// stored, or if the producer is anonymous. While the batch is in flight, the number falls by one whenever an earlier
// batch is refused.
//
// To resolve ErrFateUnknown, close the producer and reopen the name with Takeover. The batch is stored if its Number is
// from 1 to the new producer's Newest.
func (p *Pending) Number() uint64 {
	if r, ok := p.receipt.(interface{ Number() uint64 }); ok && p.sender.name != "" {
		return r.Number()
	}
	return 0
}

// routed holds the receipts of a batch sent to a partition set: one per partition, nil if the partition got no records.
// It embeds Receipt only so that it can be stored in Pending.receipt. The embedded value is never called.
type routed struct {
	Receipt
	receipts []Receipt
}

// Wait waits for the batch's outcome, and returns it as Stream.Append would. If ctx ends first, the error also wraps
// ErrFateUnknown: the batch is still in flight, and must not be sent again. Wait may be called any number of times, or
// never.
//
// After ErrDuplicate or ErrKeysGone, the batch is not stored and has no Number, and the producer continues. After
// stream.ErrProducerWindow, the batch is stored: it was appended before a reconnect, at sequence numbers now unknown.
func (p *Pending) Wait(ctx context.Context) ([]Appended, error) {
	var done []Appended
	_, err := p.wait(ctx, func(a Appended) { done = append(done, a) })
	if err != nil && p.sender.keys != nil {
		err = p.sender.report(ctx, p, err)
	}
	return done, err
}

// wait waits for the batch's outcome in every partition, and calls the callback for each partition that accepted
// records. The first result is false if ctx ended before the outcome was known.
func (p *Pending) wait(ctx context.Context, stored func(Appended)) (known bool, failure error) {
	var unplaced error
	someStored := false
	receipts := []Receipt{p.receipt}
	if set, ok := p.receipt.(routed); ok {
		receipts = set.receipts
	}
	for i, r := range receipts {
		if r == nil {
			continue
		}
		a, err := r.Wait(ctx)
		switch {
		case err == nil:
			a.Partition, someStored = i, true
			stored(a)
		case errors.Is(err, ctx.Err()):
			return false, p.sender.named(err)
		case p.sender.noteRefusal(p, err):
			return true, err
		case errors.Is(err, stream.ErrProducerWindow):
			unplaced, someStored = err, true
		default:
			failure = errors.Join(failure, p.sender.s.inPartition(i, err))
		}
	}
	if failure == nil {
		return true, unplaced
	}
	if someStored {
		failure = partial(failure)
	}
	return true, p.sender.fail(p.index, failure)
}
