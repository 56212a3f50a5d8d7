package protocol

import (
	"context"
	"errors"
	"fmt"
	"unicode/utf8"

	"example.com/ledger/internal/engine/unique"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A Code names an error on the wire. They are never renumbered. A client that
// doesn't know one has the text.
type Code uint16

// codes are the errors that cross the wire as themselves. The first one that
// errors.Is finds in an error is its code, so special ones stand before general ones.
var codes = []struct {
	code Code
	err  error
}{
	{1, wire.ErrProtocol}, {2, wire.ErrChecksum}, {3, wire.ErrUnauthorized}, {4, wire.ErrAccess},
	{5, wire.ErrReadOnly}, {6, wire.ErrOverloaded}, {7, wire.ErrShutdown}, {8, wire.ErrAborted},
	{9, wire.ErrNoHandle}, {10, context.Canceled}, {11, context.DeadlineExceeded}, {12, wire.ErrProducerBusy},
	{13, wire.ErrFenced}, {CodeRewound, stream.ErrRewound}, {15, stream.ErrStreamChanged},
	{CodeNotLeader, wire.ErrNotLeader}, {17, wire.ErrDiverged}, {18, wire.ErrStale},
	{CodeDropped, stream.ErrDropped},
	{60, stream.ErrSchemaChanged}, {61, schema.ErrNeedsMigration}, {62, stream.ErrSchemaMismatch},
	{63, stream.ErrNoSigner}, {64, unique.ErrDuplicate}, {65, unique.ErrGone},
	{33, stream.ErrPoisoned}, {34, stream.ErrNoSpace}, {35, stream.ErrBusy}, {36, stream.ErrSeqMismatch},
	{37, stream.ErrBatchSize}, {38, stream.ErrBatchTooLarge}, {39, stream.ErrNotDurable},
	{40, stream.ErrExists},
	{41, stream.ErrName}, {42, stream.ErrLocked}, {43, stream.ErrVersion}, {44, stream.ErrFault},
	{45, stream.ErrProducer}, {46, stream.ErrProducerWindow}, {52, stream.ErrProducerGap},
	{53, stream.ErrProducerUnknown}, {54, stream.ErrConsumerBusy},
	{55, stream.ErrConsumerRemoved}, {56, stream.ErrConsumerMoved}, {57, partition.ErrKey}, {47, stream.ErrOption},
	{48, stream.ErrRange},
	{49, stream.ErrClosed}, {50, stream.ErrNotFound}, {51, stream.ErrCorrupt},
}

// Codes with numbers in A and B.
const (
	CodeOther   Code = 0  // the text is all there is
	CodeDropped Code = 32 // records [A, B) are gone
	CodeRewound Code = 14 // numbers from A on, below B, were given again

	// CodeNotLeader comes with the leader's address for clients as its text, if that is known.
	CodeNotLeader Code = 16
)

// CodeOf returns the code of an error; CodeOther if it has none.
func CodeOf(err error) Code {
	for _, c := range codes {
		if errors.Is(err, c.err) {
			return c.code
		}
	}
	return CodeOther
}

// textMax bounds an Error's text, in bytes.
const textMax = 512

// Error answers a request that failed; with request 0 the connection ends. It is a
// Go error: errors.Is finds the engine's sentinel in it, ErrFateUnknown where
// Unknown is set, and errors.As a *stream.DroppedError.
//
//	offset size field
//	     0    2 code
//	     2    1 fate   1: whether the batch was appended is not known
//	     3    1 retry  1: the same request may work later
//	     4    4 zero
//	     8    8 a      what they are, the code says
//	    16    8 b
//	    24      text   UTF-8, at most 512 bytes
type Error struct {
	Code    Code
	Unknown bool
	Retry   bool
	A, B    uint64
	Text    string
}

// NewError returns the wire's form of an error.
func NewError(err error) *Error {
	var known *Error
	if errors.As(err, &known) {
		return known
	}
	e := &Error{Code: CodeOf(err), Text: err.Error()}
	e.Unknown = errors.Is(err, stream.ErrPoisoned) || errors.Is(err, wire.ErrFateUnknown)
	for _, later := range []error{stream.ErrNoSpace, stream.ErrBusy, stream.ErrPoisoned,
		stream.ErrClosed, stream.ErrLocked, wire.ErrOverloaded, wire.ErrShutdown, wire.ErrAborted,
		wire.ErrNotLeader, wire.ErrDiverged, wire.ErrStale} {
		e.Retry = e.Retry || errors.Is(err, later)
	}
	var dropped *stream.DroppedError
	if errors.As(err, &dropped) {
		e.A, e.B, e.Text = uint64(dropped.From), uint64(dropped.To), dropped.Reason
	}
	var rewound *stream.RewoundError
	if errors.As(err, &rewound) {
		e.A, e.B = uint64(rewound.To), uint64(rewound.From)
	}
	var leader *wire.LeaderError
	if errors.As(err, &leader) {
		e.Text = leader.Service
	}
	var producer *stream.ProducerError
	if errors.As(err, &producer) {
		e.A, e.B = producer.Number, producer.Newest
	}
	if refusal, ok := errors.AsType[*unique.Refusal](err); ok {
		e.A = uint64(refusal.Record)
		e.Text = unique.AppendLater(e.Text, refusal.Later, textMax)
	}
	for len(e.Text) > textMax {
		_, n := utf8.DecodeLastRuneInString(e.Text[:textMax+1])
		e.Text = e.Text[:textMax+1-n]
	}
	return e
}

// Error returns the text that the server sent.
func (m *Error) Error() string {
	if m.Code == CodeDropped {
		return m.dropped().Error()
	}
	if m.Code == CodeNotLeader {
		return (&wire.LeaderError{Service: m.Text}).Error()
	}
	if m.Text == "" {
		return fmt.Sprintf("ledger: server error %d", m.Code)
	}
	return m.Text
}

func (m *Error) dropped() *stream.DroppedError {
	return &stream.DroppedError{From: stream.Seq(m.A), To: stream.Seq(m.B), Reason: m.Text}
}

// Unwrap returns the errors that the code and the fate stand for.
func (m *Error) Unwrap() (errs []error) {
	if m.Unknown {
		errs = append(errs, wire.ErrFateUnknown)
	}
	if m.Code == CodeDropped {
		return append(errs, m.dropped())
	}
	for _, c := range codes {
		if c.code != m.Code {
			continue
		}
		switch c.err {
		case wire.ErrNotLeader:
			errs = append(errs, &wire.LeaderError{Service: m.Text})
		case stream.ErrRewound:
			errs = append(errs, &stream.RewoundError{To: stream.Seq(m.A), From: stream.Seq(m.B)})
		case stream.ErrProducer, stream.ErrProducerWindow, stream.ErrProducerGap, stream.ErrProducerUnknown:
			errs = append(errs, &stream.ProducerError{Number: m.A, Newest: m.B, Err: c.err})
		case unique.ErrDuplicate, unique.ErrGone:
			errs = append(errs, &unique.Refusal{Err: c.err, Record: int(m.A), Later: unique.ParseLater(m.Text)})
		case schema.ErrNeedsMigration:
			errs = append(errs, c.err, stream.ErrOption)
		default:
			errs = append(errs, c.err)
		}
	}
	return errs
}

// Type returns TypeError.
func (*Error) Type() Type { return TypeError }

func (m *Error) appendBody(b []byte) []byte {
	b = le.AppendUint16(b, uint16(m.Code))
	b = append(b, byte(bitIf(m.Unknown, 1)), byte(bitIf(m.Retry, 1)), 0, 0, 0, 0)
	b = le.AppendUint64(b, m.A)
	b = le.AppendUint64(b, m.B)
	return append(b, m.Text...)
}

func (m *Error) decode(b []byte) error {
	if err := fixed(TypeError, b, 24, true); err != nil {
		return err
	}
	if len(b) > 24+textMax {
		return malformed(TypeError, "a text of %d bytes", len(b)-24)
	}
	*m = Error{Code: Code(le.Uint16(b)), Unknown: b[2]&1 != 0, Retry: b[3]&1 != 0,
		A: le.Uint64(b[8:]), B: le.Uint64(b[16:]), Text: string(b[24:])}
	return nil
}
