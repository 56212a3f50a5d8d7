package stream

import (
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
)

// ReadOptions are what a reader chooses. The zero value shows all that is published,
// and trusts the check of a column for at most a minute.
type ReadOptions struct {
	// UpTo is where snapshots and tails end.
	UpTo Bound
	// Recheck compares each column of a sealed file with its checksum in every
	// snapshot that touches it, however recent its last check is. It
	// finds what rotted or was overwritten since, and costs that time again.
	// Segments that are elsewhere are checked as they are without it.
	// Queries of such a snapshot do not use the index.
	Recheck bool
	// Remote, if not nil, has segments that retention dropped here because they are
	// there: snapshots show them too, and so do tails. Package tier has one.
	Remote Remote
	// Schema, if not nil, is the version of the stream's schema in which records are read.
	Schema *schema.Schema
	// Spin makes tails and consumers wait for records in a busy loop instead of sleeping. They see a record
	// sooner, and the writer need not wake them, but each keeps a processor core busy until its loop ends.
	// At most GOMAXPROCS-1 tails of a process spin, but at least one. Those that begin later sleep.
	Spin bool
	// FS is the file system on which OpenReaderWith finds the stream: see OpenOptions.FS.
	FS disk.FS
}

// A Bound is where snapshots and tails end.
type Bound uint8

const (
	// Published ends with the last complete batch: on a Commit stream all of it is
	// on disk, on the others a power loss may take what isn't, and give its numbers
	// to other records.
	Published Bound = iota
	// Durable ends with the last record that is known to be on disk, in any mode. On
	// Sealed and Os streams that may be inside a batch that goes over a segment's end.
	Durable
	// Confirmed is like Published, but where Reader.Snapshot would fail with ErrUnconfirmed, the snapshot ends before
	// the records in doubt. Snapshot.Unconfirmed then returns that error.
	Confirmed
)
