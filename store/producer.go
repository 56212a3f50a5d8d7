package store

import (
	"context"
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"strings"
	"time"

	"example.com/ledger/internal/codeguard"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/stream"
)

// Errors of producers. They are the same values as in the packages wire and client.
var (
	// ErrProducerBusy means that another open producer has the name.
	ErrProducerBusy = producer.ErrBusy
	// ErrFenced means that another producer has taken the name over.
	ErrFenced = producer.ErrFenced
	// ErrFateUnknown means that a batch may or may not be stored. The next producer of the name can tell.
	ErrFateUnknown = producer.ErrFateUnknown
)

// ProducerOptions configure a producer that has a name.
type ProducerOptions struct {
	// Takeover fences all earlier producers of the name, connected or not: they fail with ErrFenced from
	// then on, also after a restart or failover of the server.
	Takeover bool
	// New declares that the name has never stored a batch. It is the answer to stream.ErrProducerUnknown for
	// a name that the stream mistakes for a forgotten one. For a name that was forgotten, it causes duplicates.
	New bool
	// Unique names an ID or integer field, such as "client_order_id". It may follow the field within which it is unique,
	// as in "account,client_order_id". A record whose last field is empty or 0 has no key.
	//
	// A batch that repeats a key of its stream or partition is refused with a *DuplicateError. Send returns it, except
	// that a server reports the keys that other writers have stored since the producer opened, and those of
	// records that retention has dropped: see Pending.Wait.
	Unique string
	// Window limits Unique to the records whose ts is less than this before the new record's, or later. 0 means all
	// that retention has left, which costs a lookup for each batch, and gives a warning once records are gone.
	// The stream remembers its longest Window, and saves the keys inside it before retention drops their records.
	Window time.Duration
	// AllowGaps accepts a batch although keys inside its Window were lost. Those can then be stored again. Without it,
	// the batch is refused with ErrKeysGone. It also turns off the warnings of dropped records.
	AllowGaps bool
}

// A Producer appends batches in order and each once, without waiting for one before it sends the next. It
// numbers them itself, and sends them again after a reconnect or failover. It is safe for concurrent use.
//
// The first batch that fails is final: Send and Flush return its error from then on. Only a batch that is refused for a
// key lets the others continue. A program resumes by opening the name again, and continuing after the record that Last
// returns. A crash can take acknowledged batches from a Sealed or Os stream; Last and Newest then go back with them.
type Producer[T any] struct {
	sender *sender
	// encode returns values as rows, and the guard of their codes. It may use and replace the buffer.
	encode func(ctx context.Context, buffer *[]byte, values []T) ([]byte, *codeguard.Guard, error)
	decode func(context.Context, Records) ([]T, error)
}

// OpenProducer returns a producer of records in row format.
//
// A name of 32 hexadecimal digits, with or without dashes, is the producer's ID. For any other name, the ID is the
// version 5 UUID of "ledger:producer:" and the name, in the URL namespace. One producer at a time has a name: the
// error is ErrProducerBusy, for which a server gets about two seconds to free the name, or stream.ErrLocked if another
// process writes the directory. A name belongs to a plain stream or one partition. If the stream has forgotten it (see
// stream.ProducersMax), Newest is 0 and the first batch fails with stream.ErrProducerUnknown.
//
// With the name "", the producer is anonymous and cannot be resumed. It also routes records to the partitions of a
// set. If the set grows while batches are on their way, or without this handle's knowledge, it may fail with
// partition.ErrKey.
func (s *Stream) OpenProducer(ctx context.Context, name string, o ProducerOptions) (*Producer[byte], error) {
	sender, err := s.openSender(ctx, name, o)
	if err != nil {
		return nil, err
	}
	asRows := func(_ context.Context, _ *[]byte, rows []byte) ([]byte, *codeguard.Guard, error) {
		return rows, nil, nil
	}
	toRows := func(_ context.Context, r Records) ([]byte, error) { return r.AppendRows(nil) }
	return &Producer[byte]{sender, asRows, toRows}, nil
}

// OpenProducer is Stream.OpenProducer for values of T.
func (t Typed[T]) OpenProducer(ctx context.Context, name string, o ProducerOptions) (*Producer[T], error) {
	t.integers.watch()
	sender, err := t.Stream().openSender(ctx, name, o)
	if err != nil {
		return nil, err
	}
	return &Producer[T]{sender, t.producerRows, t.DecodeContext}, nil
}

func (t *Typed[T]) producerRows(ctx context.Context, buffer *[]byte, values []T) ([]byte, *codeguard.Guard, error) {
	t.integers.check(ctx, false)
	if t.codec == nil {
		return t.bytes(values), nil, nil
	}
	rows, guard, err := t.encode(ctx, (*buffer)[:0], values, true)
	*buffer = rows
	return rows, guard, err
}

// urlNamespace is the UUID 6ba7b811-9dad-11d1-80b4-00c04fd430c8 of RFC 9562.
const urlNamespace = "\x6b\xa7\xb8\x11\x9d\xad\x11\xd1\x80\xb4\x00\xc0\x4f\xd4\x30\xc8"

// producerID returns the ID of a name, and zero for "". Streams store the result, so the rule never changes.
func producerID(name string) (id stream.ProducerID) {
	if name == "" {
		return id
	}
	if b, err := hex.DecodeString(strings.ReplaceAll(name, "-", "")); err == nil && len(b) == len(id) {
		return stream.ProducerID(b)
	}
	sum := sha1.Sum([]byte(urlNamespace + "ledger:producer:" + name))
	id = stream.ProducerID(sum[:len(id)])
	id[6] = id[6]&0x0f | 0x50 // the version
	id[8] = id[8]&0x3f | 0x80 // the variant
	return id
}

// Newest returns how many batches the name had stored when the producer was opened. Refused batches do not count, so
// skipping as many resumes an input only if none was refused.
func (p *Producer[T]) Newest() uint64 { return p.sender.newest }

// Send takes the next batch, and waits only while 2,048 batches or, on a server, 8 MiB of large ones are
// unacknowledged. A server may raise the former to 16,384. It may overwrite seq and ts in values, which the
// caller can use again when it returns.
//
// After an error the batch was not taken and has no number. That is final only if an earlier batch has failed. A
// producer with a name refuses an empty batch with stream.ErrBatchSize, because Newest could not count it.
func (p *Producer[T]) Send(ctx context.Context, values []T) (*Pending, error) {
	if err := p.sender.takeTurn(ctx); err != nil {
		return nil, err
	}
	defer p.sender.endTurn()
	rows, guard, err := p.encode(ctx, &p.sender.buffer, values)
	if err != nil {
		return nil, err
	}
	if len(rows) >= p.sender.width {
		p.sender.s.watchAppend(rows)
	}
	return p.sender.send(ctx, rows, guard)
}

// Append is Send and Wait.
func (p *Producer[T]) Append(ctx context.Context, values []T) ([]Appended, error) {
	pending, err := p.Send(ctx, values)
	if err != nil {
		return nil, err
	}
	return pending.Wait(ctx)
}

// Flush returns when all batches that were sent before are as durable as the stream promises, or with the error of
// the first that failed. If ctx ends first, the error also wraps ErrFateUnknown, and the producer continues.
//
// It also returns each ErrDuplicate and ErrKeysGone of those batches that no Wait or Flush had returned when it began.
// So if goroutines share the producer, only a batch's own Wait confirms it.
func (p *Producer[T]) Flush(ctx context.Context) error { return p.sender.flush(ctx) }

// Close is Flush with a limit of 10 seconds for a server's answers, and then frees the name. If it returns nil, every
// batch is stored, except those whose refusal a Wait or Flush has already returned. Closing the Stream or the Store
// closes its producers in the same way.
func (p *Producer[T]) Close() error { return p.sender.close() }

// A Pending is a batch that a Producer has taken.
type Pending struct {
	sender  *sender
	index   uint64  // how many batches the producer took before
	receipt Receipt // nil for an empty batch, and routed for a set
	refused bool    // for a key, and the sender knows; guarded by its mu

	done chan struct{} // nil until Done is called; guarded by the sender's mu
}

// Number returns the batch's number among those of the name, from 1. It is 0 for a batch that is known not to be
// stored, and for an anonymous producer. Until the batch is done, each refusal of an earlier one lowers it.
//
// To settle ErrFateUnknown, close the producer and open the name with Takeover. The batch is stored if its Number is
// from 1 to the new producer's Newest.
func (p *Pending) Number() uint64 {
	if r, ok := p.receipt.(interface{ Number() uint64 }); ok && p.sender.name != "" {
		return r.Number()
	}
	return 0
}

// routed has the receipt of each partition of a set, or nil for one that got no records. It takes the place of a single
// Receipt, so that a Pending is small, but only its elements are waited for.
type routed struct {
	Receipt
	receipts []Receipt
}

// Wait returns what Stream.Append would. If ctx ends first, the error also wraps ErrFateUnknown: the batch stays on its
// way, and must not be sent again. Wait may be called any number of times, or never.
//
// After ErrDuplicate or ErrKeysGone the batch has no number, and the producer continues with the next one.
// stream.ErrProducerWindow is no failure: the batch was stored before a reconnect, and the stream has forgotten where.
func (p *Pending) Wait(ctx context.Context) ([]Appended, error) {
	var done []Appended
	_, err := p.wait(ctx, func(a Appended) { done = append(done, a) })
	if err != nil && p.sender.keys != nil {
		err = p.sender.report(ctx, p, err)
	}
	return done, err
}

// wait reports whether the outcome is known in all partitions, and calls stored for those that accepted records.
func (p *Pending) wait(ctx context.Context, stored func(Appended)) (known bool, failure error) {
	var unplaced error
	partial := false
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
			a.Partition, partial = i, true
			stored(a)
		case errors.Is(err, ctx.Err()):
			return false, p.sender.named(err)
		case p.sender.noteRefusal(p, err):
			return true, err
		case errors.Is(err, stream.ErrProducerWindow):
			unplaced, partial = err, true
		default:
			failure = errors.Join(failure, p.sender.s.inPartition(i, err))
		}
	}
	if failure == nil {
		return true, unplaced
	}
	if partial {
		failure = errors.Join(failure, ErrPartial)
	}
	return true, p.sender.fail(p.index, failure)
}
