package tier

import (
	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/tierapi"
	"example.com/ledger/stream"
)

// What can go wrong, for errors.Is. Errors of requests are *bucket.Error.
var (
	// ErrFenced: another copy of the stream writes to the bucket: a restored one, a backup
	// that was opened, or the original one. Nothing is uploaded and nothing dropped. If this
	// is the copy that goes on, Adopt makes it so, and fences the other one.
	ErrFenced = tierapi.ErrFenced
	// ErrForked: the bucket has other records under the same numbers. Uploading and dropping
	// stop, and nothing is overwritten. One of the two histories goes on under another id.
	ErrForked = tierapi.ErrForked
	// ErrUnavailable: the bucket lacks what was stored in it before. As a rule it is a directory whose share is
	// not mounted. Nothing is written there and nothing dropped, and work continues when it is back.
	ErrUnavailable = tierapi.ErrUnavailable
	// ErrClock: this machine's clock is more than a day ahead of the bucket's. Nothing expires.
	ErrClock = tierapi.ErrClock
	// ErrNone: the bucket doesn't have the stream. It is stream.ErrNotFound, too.
	ErrNone = disk.Sentinel("tier: the stream is not in the bucket", stream.ErrNotFound)
	// ErrCorrupt: an object isn't what it was when it was stored.
	ErrCorrupt = stream.ErrCorrupt
	// ErrVersion: a later release wrote the object; it was not touched.
	ErrVersion = stream.ErrVersion
)
