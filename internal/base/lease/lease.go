// Package lease detects reads of borrowed memory after its owner has taken it back.
// It reports misuse; it does not synchronize a read with a concurrent End.
package lease

import (
	"bytes"
	"errors"
	"fmt"
	"sync/atomic"
)

// ErrStale is wrapped by the error of every lease that has ended.
var ErrStale = errors.New("ledger: stale records")

// A Lease is the right to read borrowed memory. The zero value is valid until End,
// and a nil Lease is always valid.
type Lease struct {
	// Parent, if not nil, ends this lease when it ends.
	Parent *Lease
	cause  atomic.Pointer[error]
}

// End makes Err return *cause, which must wrap ErrStale.
func (l *Lease) End(cause *error) { l.cause.Store(cause) }

// Renew makes a lease valid again for its next borrower.
func (l *Lease) Renew() { l.cause.Store(nil) }

// Err returns why the lease ended, or nil while it is valid.
func (l *Lease) Err() error {
	for ; l != nil; l = l.Parent {
		if cause := l.cause.Load(); cause != nil {
			return *cause
		}
	}
	return nil
}

// Must panics with Err if the lease has ended. It is for methods without an error result.
func (l *Lease) Must() {
	if err := l.Err(); err != nil {
		panic(err)
	}
}

// poison fills a record that was taken back.
const poison = 0xdb

// Lend returns the record to yield to a loop body. In strict builds that is a copy, so that
// no later record overwrites the poison of Reclaim.
func Lend(record []byte) []byte {
	if Strict {
		return bytes.Clone(record)
	}
	return record
}

// Reclaim poisons a result of Lend in strict builds.
func Reclaim(record []byte) {
	if Strict {
		for i := range record {
			record[i] = poison
		}
	}
}

var errReclaimed = fmt.Errorf("%w: record read after its loop iteration; copy it inside the loop", ErrStale)

// CheckRecord returns ErrStale if Reclaim has poisoned the record, which must not be empty.
func CheckRecord(record []byte) error {
	if Strict && bytes.Count(record, []byte{poison}) == len(record) {
		return errReclaimed
	}
	return nil
}
