package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"

	"example.com/ledger/internal/base/errno"
)

var (
	// ErrCorrupt: bytes that were valid have changed, or records that were
	// acknowledged are gone. Nothing legitimate does it; nothing repairs it silently.
	ErrCorrupt = errors.New("ledger: corrupt")
	// ErrVersion: a later release wrote this file. It is intact; it is not touched.
	ErrVersion = errors.New("ledger: format version not supported by this release")
	// ErrLocked: another writer has the directory open.
	ErrLocked = errors.New("ledger: locked by another writer")
	// ErrNoSpace: the disk, a quota or a limit on sizes is full. It can be
	// retried once there is room.
	ErrNoSpace = errors.New("ledger: no space")
	// ErrFault: records could not be read: others cut a mapped file short, the disk
	// failed, or the system refused. They are not known to be corrupt.
	ErrFault = errors.New("ledger: mapped file could not be read")
	// ErrOffline: one file is intact, but cannot be read until somebody brings it back from a slow store.
	ErrOffline = errors.New("ledger: the file is offline")
)

// Sentinel returns an error that errors.Is finds as itself and as of, the more general one.
func Sentinel(text string, of error) error { return &sentinel{text, of} }

type sentinel struct {
	text string
	of   error
}

func (s *sentinel) Error() string { return s.text }
func (s *sentinel) Unwrap() error { return s.of }

// A CorruptError is the place of damage. errors.Is finds ErrCorrupt in it, and
// the cause where there is one.
type CorruptError struct {
	Path   string // of the file; "" where a file is missing
	Offset int64  // in the file, bytes; -1 where no place can be named
	Field  string // as named in docs/spec/format.md; "" where none
	From   uint64 // sequence numbers affected: [From, To); equal where unknown
	To     uint64
	Detail string
	Err    error // the cause, or nil
}

func (e *CorruptError) Error() string { return "ledger: corrupt" + e.describe() }

// describe returns the place and the cause, each after a colon.
func (e *CorruptError) describe() string {
	var b strings.Builder
	if e.Path != "" {
		fmt.Fprintf(&b, ": %s", e.Path)
	}
	if e.Offset >= 0 && e.Path != "" {
		fmt.Fprintf(&b, " at byte %d", e.Offset)
	}
	if e.Field != "" {
		fmt.Fprintf(&b, ": %s", e.Field)
	}
	if e.To > e.From {
		fmt.Fprintf(&b, ": records [%d, %d)", e.From, e.To)
	}
	if e.Detail != "" {
		fmt.Fprintf(&b, ": %s", e.Detail)
	}
	if e.Err != nil {
		fmt.Fprintf(&b, ": %v", e.Err)
	}
	return b.String()
}

// Unwrap lets errors.Is find ErrCorrupt and the cause.
func (e *CorruptError) Unwrap() []error {
	if e.Err == nil {
		return []error{ErrCorrupt}
	}
	return []error{ErrCorrupt, e.Err}
}

// An unreadableError is the place of records that the system could not read, and that may well be intact.
type unreadableError struct{ place *CorruptError }

// Error has the place and the cause.
func (e unreadableError) Error() string {
	return "ledger: unreadable" + e.place.describe()
}

// Unwrap lets errors.Is find ErrFault, after which a scan continues as it does after corruption, and the cause.
func (e unreadableError) Unwrap() []error { return []error{ErrFault, e.place.Err} }

// PlaceOf returns the place of corruption, or of records that could not be read.
func PlaceOf(err error) (place *CorruptError, ok bool) {
	if e, ok := errors.AsType[unreadableError](err); ok {
		return e.place, true
	}
	return errors.AsType[*CorruptError](err)
}

// Damage returns e, unless its cause is only that a file could not be read. That is ErrFault, with the same place.
func Damage(e *CorruptError) error {
	if !FromSystem(e.Err) || errors.Is(e.Err, ErrCorrupt) || errors.Is(e.Err, fs.ErrNotExist) {
		return e
	}
	return unreadableError{e}
}

// Exhausted reports whether the process or the system has run out of descriptors or memory. Such an error says
// nothing about the file, and the operation can be repeated later.
func Exhausted(err error) bool {
	return slices.ContainsFunc(exhaustedErrnos, func(errno syscall.Errno) bool { return errors.Is(err, errno) })
}

// Unanswered reports whether the system could not say what a file holds, or whether it exists.
func Unanswered(err error) bool { return errno.Is(err, syscall.EIO) || Exhausted(err) }

// FromSystem reports whether a system call failed, as opposed to a check of what it returned. Bytes that could not
// be read are not known to be corrupt.
func FromSystem(err error) bool {
	return errors.As(err, new(syscall.Errno)) || errors.Is(err, ErrFault)
}
