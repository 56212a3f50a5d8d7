// Package bucket stores objects: in a bucket of an S3-compatible server, or as files of a
// directory, such as a mounted network file system.
//
// An object is written once, whole, under a key that has none, and never changed: that is
// the condition on which package tier commits. Open tells by a URL which of the two it is.
package bucket

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"time"

	"example.com/ledger/internal/base/disk"
)

// What can go wrong, for errors.Is. An *Error says with which object.
var (
	// ErrExists: the key has an object. Whether it is the one that was to be stored is
	// not known: an earlier try may have succeeded, and its answer been lost.
	ErrExists = errors.New("bucket: the object already exists")
	// ErrNotFound: there is no such object, or no such bucket. It is fs.ErrNotExist, too.
	ErrNotFound = disk.Sentinel("bucket: not found", fs.ErrNotExist)
	// ErrDenied: the credentials don't allow it, or the store can only be read.
	ErrDenied = errors.New("bucket: access denied")
	// ErrHidden: a delete marker is the newest version of the key. It is ErrNotFound, too.
	ErrHidden = disk.Sentinel("bucket: hidden by a delete marker", ErrNotFound)
	// ErrLocked: a retention period or a legal hold protects the object. It is ErrDenied, too.
	ErrLocked = disk.Sentinel("bucket: the object is locked", ErrDenied)
	// ErrCredentials: the credentials are missing, invalid or expired. It is ErrDenied, too.
	ErrCredentials = disk.Sentinel("bucket: no valid credentials", ErrDenied)
	// ErrArchived: the object's storage class cannot be read until the object is restored from it.
	ErrArchived = disk.Sentinel("bucket: the object is in an archive storage class", disk.ErrOffline)
	// ErrRejected: the request cannot succeed as it is, for example in that region or with that certificate.
	ErrRejected = errors.New("bucket: request rejected")
	// ErrFull: the store has no room.
	ErrFull = errors.New("bucket: full")
	// ErrUnconditional: the store replaces objects although it was told not to. Nothing is
	// safe in it.
	ErrUnconditional = errors.New("bucket: the server ignores the condition If-None-Match")
	// ErrNoChecksum: the store doesn't return the checksum that went along with an object, so
	// that nothing there can be confirmed.
	ErrNoChecksum = errors.New("bucket: the server returns no checksums")
	// ErrNoWitness: the object that PutOptions.Witness names is not there, and nothing was stored.
	ErrNoWitness = errors.New("bucket: not the store that was written to before")
	// ErrSettings: a URL or a setting that can't be used.
	ErrSettings = errors.New("bucket: bad setting")
)

// A Bucket holds objects under keys: names with slashes. Its methods may be called from any
// number of goroutines. Errors are *Error. None of them tries again.
type Bucket interface {
	// Put stores an object under a key that has none. When it returns nil the object is
	// durable, as far as the store is. After ErrExists, and after every other error, it
	// isn't known whether this call stored it: read, then decide.
	// It does not read body after it has returned.
	Put(ctx context.Context, key string, body Content, o PutOptions) error
	// Get returns up to n bytes of an object from off on: fewer where it ends before.
	Get(ctx context.Context, key string, off, n int64) ([]byte, error)
	// Head describes an object. In a directory that reads all of it, for its checksum.
	Head(ctx context.Context, key string) (Object, error)
	// List yields the objects whose keys begin with prefix, by key, without their SHA256.
	// An error ends it.
	List(ctx context.Context, prefix string) iter.Seq2[Object, error]
	// Delete removes an object, of the version that Head or List gave. None is no error.
	Delete(ctx context.Context, key, version string) error
	// String names the store in messages, without secrets.
	String() string
}

// Content is the body of an object: a bytes.Reader, or an io.SectionReader of a file.
type Content interface {
	io.ReaderAt
	Size() int64
}

// throttled is Content that limits how fast it is read, and so the bandwidth of an upload.
type throttled interface {
	Content
	// Unthrottled returns the same bytes without the limit, for reads that are not sent.
	Unthrottled() Content
}

// PutOptions go with an object.
type PutOptions struct {
	SHA256    [32]byte // of the body: the server checks it, and Head returns it
	Overwrite bool     // replace an object that is there: for hints and repairs only
	// Witness, unless it is "", is the key of an object that the store is known to have. A directory without
	// it stores nothing, because it may be the mount point of a share that is gone. S3 ignores it.
	Witness string
}

// An Object is what a store says of one.
type Object struct {
	Key      string
	Version  string    // "" where the store keeps one version
	Size     int64     // bytes
	SHA256   [32]byte  // of the body; zeros where the store doesn't know it
	Modified time.Time // by the store's clock
	// Archive is the storage class that keeps the object from being read, or "". Only Head
	// accounts for a restored copy.
	Archive string
}

// An Error is a request that failed, and its object.
type Error struct {
	Op     string // "put", "get", "head", "list" or "delete"
	Bucket string
	Key    string
	Off, N int64 // of a get: the range, bytes
	Err    error
}

// Error names the operation, the object and the range.
func (e *Error) Error() string {
	where := e.Bucket + "/" + e.Key
	if e.Op == "get" {
		where += fmt.Sprintf(" [%d, %d)", e.Off, e.Off+e.N)
	}
	return fmt.Sprintf("%s %s: %v", e.Op, where, e.Err)
}

// Unwrap returns what went wrong.
func (e *Error) Unwrap() error { return e.Err }

// Temporary reports whether the same request may succeed later without anybody doing
// something about it: the network and the server come back, a missing object doesn't.
func Temporary(err error) bool {
	for _, final := range []error{ErrExists, ErrNotFound, ErrDenied, ErrFull, ErrUnconditional, ErrNoChecksum, ErrSettings,
		ErrArchived, ErrRejected, ErrNoWitness, context.Canceled} {
		if errors.Is(err, final) {
			return false
		}
	}
	return err != nil
}

// Code says in a word how a request ended, for counting: "ok", "exists", "not_found", "denied",
// "full", "canceled", "timeout" or "failed".
func Code(err error) string {
	for _, c := range []struct {
		err  error
		code string
	}{{nil, "ok"}, {ErrExists, "exists"}, {ErrNotFound, "not_found"}, {ErrDenied, "denied"}, {ErrFull, "full"},
		{context.Canceled, "canceled"}, {context.DeadlineExceeded, "timeout"}, {errStalled, "timeout"}} {
		if errors.Is(err, c.err) {
			return c.code
		}
	}
	if t, ok := errors.AsType[interface {
		error
		Timeout() bool
	}](err); ok && t.Timeout() {
		return "timeout"
	}
	return "failed"
}
