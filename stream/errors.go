package stream

import (
	"errors"
	"fmt"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/lease"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
)

// What can go wrong, for errors.Is. CorruptError, DroppedError and
// schema.RangeError say where.
var (
	// ErrCorrupt: bytes that were valid have changed, or acknowledged records are gone.
	ErrCorrupt = disk.ErrCorrupt
	// ErrVersion: a later release wrote the file; it was not touched.
	ErrVersion = disk.ErrVersion
	// ErrLocked: another writer has the stream open, in this process or another.
	ErrLocked = disk.ErrLocked
	// ErrNoSpace: the disk, a quota or a limit is full. Nothing of the batch was
	// appended; the same append works once there is room.
	ErrNoSpace = disk.ErrNoSpace
	// ErrFault: a mapped file could not be read: it was cut short by others, or
	// the disk failed.
	ErrFault = disk.ErrFault
	// ErrRange: a value that does not fit its field, or a sequence number or
	// time that is out of range.
	ErrRange = schema.ErrRange
	// ErrPoisoned: a write to a journal or a sync failed. What is on disk is not
	// known, so nothing more is appended until the stream is opened again.
	// Reading goes on.
	ErrPoisoned = errors.New("ledger: stream is poisoned by a failed write or sync; open it again")
	// ErrClosed: the stream, reader or snapshot has been closed.
	ErrClosed = errors.New("ledger: closed")
	// ErrStale: a batch, or a segment or column of it, was read after its loop iteration ended
	// or its snapshot was closed. It is segment.ErrStale.
	ErrStale = lease.ErrStale
	// ErrSeqMismatch: AppendAt was given another number than the next one.
	ErrSeqMismatch = errors.New("ledger: not the next sequence number")
	// ErrBatchSize: a batch is not a whole number of records.
	ErrBatchSize = errors.New("ledger: batch is not a whole number of records")
	// ErrBatchTooLarge: a batch has more than twice the capacity of a segment.
	ErrBatchTooLarge = errors.New("ledger: batch too large")
	// ErrDropped: the records are not there: retention, a loss or a repair took them, or
	// the stream begins above them.
	ErrDropped = streamdir.ErrDropped
	// ErrTiered matches a DroppedError for records that were moved to a bucket that this reader
	// does not have. Set ReadOptions.Remote to read them.
	ErrTiered = errors.New("ledger: records were moved to a bucket")
	// ErrBusy: an append would have had to wait for the disk, and was told not to.
	ErrBusy = errors.New("ledger: busy: segments are waiting to be sealed")
	// ErrNotDurable: nothing will make these records durable: the stream is Os
	// and has no SyncEvery. Call Sync.
	ErrNotDurable = errors.New("ledger: this stream's records become durable only through Sync")
	// ErrUnconfirmed means that a writer has crashed, and that a reader cannot tell whether its last records are on disk.
	// The next writer recovers those records. See Confirmed.
	ErrUnconfirmed = errors.New("ledger: the stream needs a recovery")
	// ErrExists: there is a stream already.
	ErrExists = streamdir.ErrExists
	// ErrNotFound: there is no stream, or no such record yet. It is fs.ErrNotExist, too.
	ErrNotFound = streamdir.ErrNotFound
	// ErrName: a stream's name that is empty, or could leave its root.
	ErrName = streamdir.ErrName
	// ErrConsumerName: the same of a consumer's name. It is ErrName, too.
	ErrConsumerName = streamdir.ErrConsumerName
	// ErrStreamChanged: the directory holds another stream now than the one that was
	// opened there.
	ErrStreamChanged = errors.New("ledger: the stream in this directory was replaced; reopen it without a cursor")
	// ErrConsumerBusy: another loop reads under this consumer's name, in this process or
	// another, and its name is exclusive.
	ErrConsumerBusy = streamdir.ErrConsumerBusy
	// ErrConsumerMoved: somebody has set the consumer's position since it was opened, an
	// operator perhaps. Nothing was committed: open it again, and go on where it is.
	ErrConsumerMoved = errors.New("ledger: the consumer's position was changed by another client")
	// ErrConsumerRemoved: somebody has removed the consumer since it was opened. Nothing was
	// committed; opened again it is a new one. It is ErrNotFound, too.
	ErrConsumerRemoved = disk.Sentinel("ledger: the consumer was removed", ErrNotFound)
	// ErrOption: options that are out of range or contradict the stream's own.
	ErrOption = streamdir.ErrOption
	// ErrReplicated: the stream is a replica, which package cluster writes and nobody else.
	// Reading it is always possible. It is ErrOption, too.
	ErrReplicated = disk.Sentinel("ledger: the stream is replicated: only its cluster writes it", ErrOption)
	// ErrSchemaMismatch: the stream's records are others than those that were asked for,
	// by a schema or by a Go struct: see MissingFieldError. It is ErrOption, too.
	ErrSchemaMismatch = disk.Sentinel("ledger: the stream has a different schema", ErrOption)
	// ErrDurabilityMismatch: the stream's durability is another one than that which was
	// asked for. It is ErrOption, too.
	ErrDurabilityMismatch = disk.Sentinel("ledger: the stream has a different durability", ErrOption)
)

// Why borrowed records are no longer readable.
var (
	errBatchEnded = fmt.Errorf(
		"%w: batch read after its loop iteration; copy it with Rows or Records inside the loop", ErrStale)
	errSnapshotClosed = fmt.Errorf("%w: read after Close of their snapshot: %w", ErrStale, ErrClosed)
)

// A CorruptError is the place of damage: file, offset, field, sequence numbers.
type CorruptError = disk.CorruptError

// A LockedError names the process that has a stream open for writing. errors.Is finds
// ErrLocked in it.
type LockedError = disk.LockedError

// A DroppedError names records that are gone. errors.Is finds ErrDropped in it.
type DroppedError struct {
	From, To Seq    // the numbers [From, To)
	Reason   string // as drops.json gives it
}

// Error names the range and the reason.
func (e *DroppedError) Error() string {
	if e.Is(ErrTiered) {
		return fmt.Sprintf("ledger: records [%d, %d) were moved to a bucket: %s", e.From, e.To, e.Reason)
	}
	return fmt.Sprintf("ledger: records [%d, %d) are gone: %s", e.From, e.To, e.Reason)
}

// Is lets errors.Is find ErrTiered.
func (e *DroppedError) Is(target error) bool {
	return target == ErrTiered && metafile.KindOf(e.Reason) == metafile.DropTiered
}

// Unwrap lets errors.Is find ErrDropped.
func (e *DroppedError) Unwrap() error { return ErrDropped }

// A MissingFieldError names a field of the schema for which a Go struct has none.
type MissingFieldError struct {
	Type  string // of the struct
	Field string
}

// Error names the struct and the field.
func (e *MissingFieldError) Error() string {
	return fmt.Sprintf("%s has no field for %s", e.Type, e.Field)
}
