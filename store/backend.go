package store

import (
	"context"
	"iter"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// Extension is embedded by implementations of Backend, Driver, Log, Pipeline and Consumer. These interfaces
// connect the packages of this module, and later releases add methods to them.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
type Extension struct{}

func (Extension) extensible() {}

type extension interface{ extensible() }

var _ extension = Extension{}

// A Backend implements one kind of location, such as a directory or a server. Store and Stream are built on it.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
type Backend interface {
	extension
	// Split parses a partition name such as "fills@3". The name of an existing plain stream is never split.
	Split(name string) (set string, index int, member bool)
	List(ctx context.Context) ([]string, error)
	Create(ctx context.Context, name string, c Config) error
	Open(ctx context.Context, name string, o OpenOptions) (Driver, error)
	Remove(ctx context.Context, name string) error
	Close() error
}

// A Driver is an open stream or set at a Backend.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
type Driver interface {
	extension
	// Schema returns the version in which the driver appends and reads: the newest at Open, or the one from WithSchema.
	Schema() *schema.Schema
	// Versions returns the schema history as of Open, or the history given to WithSchema.
	Versions() *schema.History
	// WithSchema returns a driver for the same open stream that uses the schema version s from the history h. Closing
	// either driver closes both.
	WithSchema(h *schema.History, s *schema.Schema) Driver
	// AlterSchema applies c, which includes a schema change, to all partitions of a set, and returns the first
	// partition's settings. If any part of the change is refused, nothing is changed.
	AlterSchema(ctx context.Context, c stream.Change) (Config, error)
	// Layout returns the last known partition layout. For an unpartitioned stream, only the layout's ID is set.
	Layout() partition.Layout
	// Refresh updates the layout after partitions may have been added.
	Refresh(ctx context.Context) error
	// Log returns the partition with the given index. A plain stream has only index 0.
	Log(index int) Log
	// Source returns a reader of all partitions. The result may also implement executor.
	Source() report.Source
	Intern(ctx context.Context, field string, entries []dictionary.Entry) ([]uint64, error)
	// DeclareSides implements Stream.DeclareSides.
	DeclareSides(ctx context.Context) error
	Grow(ctx context.Context, partitions int) error
	Close() error
}

// An executor is a report.Source that runs scans and queries itself, for example by sending them to a server or by
// applying a server's resource limits.
type executor interface {
	// Scan behaves like the package-level function Scan.
	Scan(ctx context.Context, r ScanRequest) iter.Seq2[Records, error]
	Query(ctx context.Context, r report.Request, w report.Writer) error
	// Fresh returns an executor whose reads see all that was acknowledged before they began, whatever staleness the
	// handle allows.
	Fresh() report.Source
}

// A Pipeline appends a Producer's batches to one Log, in order. Once a batch is refused, no later batch is appended.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
type Pipeline interface {
	extension
	Newest() uint64
	// Send queues a batch of 1 to BatchMax records. After an error the batch is not queued. Calls must not overlap.
	Send(ctx context.Context, rows codeguard.Rows) (Receipt, error)
	// Close releases the producer's name and unblocks all waiting calls. It may be called at any time, but only once.
	Close()
}

// A Receipt is a handle to the outcome of a batch that a Pipeline has queued. It is safe for concurrent use.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
type Receipt interface {
	// Wait returns the batch's outcome, with Partition unset. If ctx ends first, the error wraps ErrFateUnknown and the
	// context's error.
	Wait(ctx context.Context) (Appended, error)
}

// A Log is one partition or a plain stream. Stream documents the methods.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
type Log interface {
	extension
	ID() [16]byte
	Source() report.Source
	Describe(ctx context.Context) (Description, error)
	Segments(ctx context.Context) ([]stream.SegmentInfo, error)
	// Append may overwrite seq and ts in rows. It leaves Partition unset in the result.
	Append(ctx context.Context, rows codeguard.Rows, o stream.AppendOptions) (Appended, error)
	// BatchMax returns the most records that Append accepts.
	BatchMax() int
	Sync(ctx context.Context) error
	Producer(ctx context.Context, id stream.ProducerID) (newest uint64, err error)
	// NewestBatch is like Stream.Producer, but also returns where the producer's newest batch is in the stream.
	NewestBatch(ctx context.Context, id stream.ProducerID) (stream.ProducerInfo, error)
	// OpenPipeline opens a producer, which is anonymous if id is zero.
	OpenPipeline(ctx context.Context, id stream.ProducerID, o ProducerOptions) (Pipeline, error)
	Imports(ctx context.Context) ([]byte, error)
	Consumer(name string) Consumer
	Seal(ctx context.Context) (from, to stream.Seq, err error)
	Retain(ctx context.Context, p retention.Policy, dryRun bool) ([]retention.Dropped, error)
	Compact(ctx context.Context) (stream.CompactReport, error)
	Alter(ctx context.Context, c stream.Change) (Config, error)
	Verify(ctx context.Context, progress func(done, total int64)) (*verify.Report, error)
}

// A Consumer is a named, durable position in one partition. stream.Consumer documents the rules.
type Consumer interface {
	extension
	// Position returns the stored position. If another client has reset or removed the consumer, calling Position
	// acknowledges that change, so that the next Commit does not fail because of it.
	Position(ctx context.Context) (p stream.Position, exists bool, err error)
	// Commit moves the position forward. If someone else has moved or removed the consumer since
	// the previous call, it fails with stream.ErrConsumerMoved or stream.ErrConsumerRemoved.
	Commit(ctx context.Context, next stream.Position) error
	// Reset sets the position, and creates the consumer if necessary.
	Reset(ctx context.Context, next stream.Seq) error
	// Hold stops retention from dropping records that the consumer has not committed. Only the stream's newest records,
	// up to the given count, are protected. A count of 0 ends the hold.
	Hold(ctx context.Context, records uint64) error
	// Remove deletes the consumer. The error is stream.ErrNotFound if it does not exist.
	Remove(ctx context.Context) error
	// Lock locks the consumer's name as Stream.Consume does, or confirms that this Consumer still holds the lock. The
	// error is stream.ErrConsumerBusy if another Consumer holds it. Once the lock is lost, every call fails with that
	// error until Unlock. Lock and Unlock must not run concurrently with other methods.
	Lock(ctx context.Context) error
	// Unlock releases the lock on the name. Call it after Lock, even if Lock failed.
	Unlock()
}
