package wire

import (
	"context"
	"errors"
	"fmt"
	"unicode/utf8"

	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/unique"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// What can go wrong between a client and a server, besides the errors of package
// stream, which cross the wire as themselves. For errors.Is.
var (
	// ErrUnauthorized: the server doesn't know the token or certificate.
	ErrUnauthorized = errors.New("ledger: the server does not accept the credential")
	// ErrAccess: the credential's principal may not do that with the stream.
	ErrAccess = errors.New("ledger: access denied")
	// ErrReadOnly: the server has the streams open for reading only.
	ErrReadOnly = errors.New("ledger: the server is read-only")
	// ErrOverloaded: the server has too many connections, requests or handles.
	// Nothing was done; try again later.
	ErrOverloaded = errors.New("ledger: the server is overloaded")
	// ErrShutdown: the server is ending. Nothing was done; try again at the next one.
	ErrShutdown = errors.New("ledger: the server is shutting down")
	// ErrAborted: an earlier append of the same chain failed, so this one was not
	// appended.
	ErrAborted = errors.New("ledger: not appended: an earlier batch failed")
	// ErrFateUnknown: the batch may have been appended or not, and the answer will
	// not come. Sent again under the same producer's number it is appended once.
	ErrFateUnknown = producer.ErrFateUnknown
	// ErrProducerBusy: another live instance sends under the producer's id.
	ErrProducerBusy = producer.ErrBusy
	// ErrFenced: another instance has taken the producer's id over. It is final.
	ErrFenced = producer.ErrFenced
	// ErrNotLeader: the server belongs to a cluster that another one of its nodes leads.
	// Nothing was done. It comes in a *LeaderError.
	ErrNotLeader = errors.New("ledger: this node is not the leader")
	// ErrDiverged: the server is a cluster's node that has other records of the stream than the
	// others. It serves the stream again when it has theirs; other nodes do now.
	ErrDiverged = errors.New("ledger: replica has diverged from the quorum; retry on another node")
	// ErrStale: the server is a cluster's node that lacks, or may lack, what was acknowledged longer
	// ago than the reader allows. Another node may have it.
	ErrStale = errors.New("ledger: replica exceeds the maximum staleness")
	// ErrNoHandle: the request names a handle that is not open.
	ErrNoHandle = errors.New("ledger: no such handle")
)

// A LeaderError is ErrNotLeader with where clients reach the node that leads: HOST:PORT, or ""
// if that isn't known.
type LeaderError struct{ Service string }

// Error says where the leader is.
func (e *LeaderError) Error() string {
	if e.Service == "" {
		return ErrNotLeader.Error()
	}
	return ErrNotLeader.Error() + "; the leader is at " + e.Service
}

// Unwrap lets errors.Is find ErrNotLeader.
func (e *LeaderError) Unwrap() error { return ErrNotLeader }

// A Code names an error on the wire. They are never renumbered. A client that
// doesn't know one has the text.
type Code uint16

// codes are the errors that cross the wire as themselves. The first one that
// errors.Is finds in an error is its code, so special ones stand before general ones.
var codes = []struct {
	code Code
	err  error
}{
	{1, ErrProtocol}, {2, ErrChecksum}, {3, ErrUnauthorized}, {4, ErrAccess}, {5, ErrReadOnly}, {6,
		ErrOverloaded},
	{7, ErrShutdown}, {8, ErrAborted}, {9, ErrNoHandle}, {10, context.Canceled}, {11, context.DeadlineExceeded},
	{12, ErrProducerBusy}, {13, ErrFenced}, {CodeRewound, stream.ErrRewound}, {15, stream.ErrStreamChanged},
	{CodeNotLeader, ErrNotLeader}, {17, ErrDiverged}, {18, ErrStale},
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
	e.Unknown = errors.Is(err, stream.ErrPoisoned) || errors.Is(err, ErrFateUnknown)
	for _, later := range []error{stream.ErrNoSpace, stream.ErrBusy, stream.ErrPoisoned,
		stream.ErrClosed, stream.ErrLocked, ErrOverloaded, ErrShutdown, ErrAborted, ErrNotLeader, ErrDiverged, ErrStale} {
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
	var leader *LeaderError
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
		return (&LeaderError{m.Text}).Error()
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
		errs = append(errs, ErrFateUnknown)
	}
	if m.Code == CodeDropped {
		return append(errs, m.dropped())
	}
	for _, c := range codes {
		if c.code != m.Code {
			continue
		}
		switch c.err {
		case ErrNotLeader:
			errs = append(errs, &LeaderError{m.Text})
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
