package abi

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// ErrArgument is the error for a null pointer or a bad option.
var ErrArgument = errors.New("ledger: bad argument")

var (
	errHandle = errors.New("ledger: bad handle")
	errInUse  = errors.New("ledger: another thread is using the reader")
	errBug    = errors.New("ledger: internal error")
)

// codes has the values of enum ledger_code. The first entry that matches decides, so special errors come before general
// ones, and those that end a producer before those that do not.
var codes = []struct {
	code int32
	name string
	errs []error
}{
	{-27, "BUG", []error{errBug}},
	{-3, "HANDLE", []error{errHandle}},
	{-5, "SHORT_BUFFER", []error{errShort}},
	{-8, "IN_USE", []error{errInUse}},
	{-26, "POISONED", []error{stream.ErrPoisoned}},
	{-15, "FENCED", []error{store.ErrFenced}},
	{-14, "BUSY", []error{store.ErrProducerBusy}},
	{codeAccess, "ACCESS", []error{wire.ErrAccess, wire.ErrUnauthorized, wire.ErrReadOnly}},
	{-13, "LOCKED", []error{stream.ErrLocked}},
	{-22, "REPLACED", []error{stream.ErrStreamChanged}},
	{-21, "COMPACTED", []error{stream.ErrCompacted}},
	{-24, "CORRUPT", []error{stream.ErrCorrupt, stream.ErrFault}},
	{-25, "NO_SPACE", []error{stream.ErrNoSpace}},
	{-10, "MISMATCH", []error{stream.ErrSchemaMismatch}},
	{-23, "SCHEMA_CHANGED", []error{stream.ErrSchemaChanged}},
	{-7, "TIMEOUT", []error{context.DeadlineExceeded}},
	{-6, "CLOSED", []error{context.Canceled, stream.ErrClosed}},
	{-16, "DUPLICATE", []error{store.ErrDuplicate}},
	{-17, "KEYS_GONE", []error{store.ErrKeysGone}},
	{-19, "GAP", []error{stream.ErrDropped}},
	{-28, "INCOMPLETE", []error{query.ErrIncomplete}},
	{-20, "REWOUND", []error{stream.ErrRewound}},
	{-18, "PRODUCER_UNKNOWN", []error{stream.ErrProducerUnknown}},
	{-11, "NOT_FOUND", []error{stream.ErrNotFound}},
	{-9, "VALUE", []error{schema.ErrRange, schema.ErrID, schema.ErrDecimal}},
	{-2, "ARGUMENT", []error{ErrArgument, stream.ErrOption, stream.ErrName, stream.ErrBatchSize,
		stream.ErrBatchTooLarge, schema.ErrSchema, query.ErrInvalid, partition.ErrKey, connect.ErrLocation}},
}

const (
	codeFailed = -1
	codeAccess = -12
)

// The values of enum ledger_fate.
const (
	notStored = iota
	inDoubt
	partlyStored
	stored
)

// A Failure is the content of a ledger_error.
type Failure struct {
	Code, Fate int32
	A, B       uint64
	Message    string
}

// A fated error has another fate than its cause suggests.
type fated struct {
	error
	fate int32
}

func (e fated) Unwrap() error { return e.error }

// InDoubt marks the error of a call that could not find out what became of earlier batches.
func InDoubt(err error) error { return fated{err, inDoubt} }

var errShort = errors.New("ledger: the buffer is too short")

// A shortError has the size that a buffer needs.
type shortError uint64

func (e shortError) Error() string {
	return fmt.Sprintf("%v: the text needs %d bytes", errShort, uint64(e))
}
func (e shortError) Unwrap() error { return errShort }

// PutText copies text and a NUL to a buffer, and returns the length of the text.
func PutText(buffer []byte, text string) (int, error) {
	if len(text) >= len(buffer) {
		return 0, shortError(len(text) + 1)
	}
	buffer[copy(buffer, text)] = 0
	return len(text), nil
}

// Recovered returns the error for a panic.
func Recovered(value any) error {
	return InDoubt(fmt.Errorf("%w: %v\n%s", errBug, value, debug.Stack()))
}

// withOptions returns a message that names parameters as a call's options do.
func withOptions(message string) string {
	return wording.Rename(message, func(p wording.Part) string { return p.Spell(p.Param, "=") })
}

// emptyPoll is described once, because a host may get it millions of times a second.
var emptyPoll = describe(errNothing)

// Describe returns what C learns of an error.
func Describe(err error) Failure {
	if err == errNothing {
		return emptyPoll
	}
	return describe(err)
}

func describe(err error) Failure {
	f := Failure{Code: codeOf(err), Fate: fateOf(err), Message: withOptions(err.Error())}
	if e, ok := errors.AsType[shortError](err); ok {
		f.A = uint64(e)
	}
	if e, ok := errors.AsType[*store.DuplicateError](err); ok {
		f.A = uint64(e.Record)
	}
	if e, ok := errors.AsType[*stream.DroppedError](err); ok {
		f.A, f.B = uint64(e.From), uint64(e.To)
	}
	if e, ok := errors.AsType[*stream.RewoundError](err); ok {
		f.A = uint64(e.To)
	}
	return f
}

func codeOf(err error) int32 {
	for _, c := range codes {
		for _, known := range c.errs {
			if errors.Is(err, known) {
				return c.code
			}
		}
	}
	return codeFailed
}

func fateOf(err error) int32 {
	if e, ok := errors.AsType[fated](err); ok {
		return e.fate
	}
	switch {
	case errors.Is(err, store.ErrFateUnknown), errors.Is(err, stream.ErrPoisoned):
		return inDoubt
	case errors.Is(err, store.ErrPartial):
		return partlyStored
	case errors.Is(err, stream.ErrProducerWindow):
		return stored
	}
	return notStored
}
