package host

import (
	"context"

	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A Writer changes one partition or plain stream, in one version of the schema. Every append from a front end ends
// in one of its two implementations: DirWriter, or the server's writer for a cluster's node.
type Writer interface {
	// Append is store.Log.Append.
	Append(ctx context.Context, rows []byte, o stream.AppendOptions) (store.Appended, error)
	// AppendChain appends the batches of a connection in order, and sets the outcome of each. None counts as
	// appended after one that failed. A chain has one batch, or any number of numbered ones. Numbered batches
	// belong to s, which this kind of writer has opened, or to no session if s is nil. Acknowledge must follow.
	AppendChain(ctx context.Context, s Session, chain []Batch)
	// Acknowledge returns when asynchronous appends up to end are as durable as the stream promises. It also
	// returns how far the records are on disk.
	Acknowledge(end stream.Seq) (durable stream.Seq, err error)
	// Sync puts all acknowledged records on disk.
	Sync() error
	// NewestBatch is store.Log.Producer, with that batch's records.
	NewestBatch(ctx context.Context, id stream.ProducerID) (stream.ProducerInfo, error)
	// OpenSession decides whether an instance may use a producer, and records that durably.
	OpenSession(ctx context.Context, o SessionOptions) (Session, error)
	// Term returns a number that changes when another writer may have appended. It fails on a follower.
	Term() (uint64, error)
	// Settle returns when View shows every batch that any writer has taken, unless it will never be stored.
	Settle(ctx context.Context) error
	// DeclareKeys makes retention save the keys inside a window, durably. The error may be errors.ErrUnsupported.
	DeclareKeys(ctx context.Context, w savedkeys.Window) error
	View() WrittenView
	// Maintain calls f with a Maintainer whose changes the audit log attributes to principal.
	Maintain(ctx context.Context, principal string, f func(Maintainer) error) error
}

// A WrittenView is the View of a Writer's stream.
type WrittenView interface {
	View
	Cursors() stream.Cursors
}

// A Batch is one append of a chain, and its outcome.
type Batch struct {
	Rows    []byte
	Count   uint32 // of the records, as the sender counts them
	Options stream.AppendOptions
	Term    uint64 // if not 0, the chain is appended in this term of the Writer or not at all

	Appended store.Appended
	Err      error
	// Remembered is for how many of the producer's batches a retry gets the first answer. 0 says nothing.
	Remembered int
}

// SessionOptions describe an instance of a producer, which is one run of its program.
type SessionOptions struct {
	Producer stream.ProducerID
	Instance [16]byte
	Takeover bool        // fence the other instances
	New      bool        // the producer has never sent a batch
	Active   func() bool // the instance may still append

	// Rival is another instance that is connected to this server, or nil.
	Rival *SessionOptions
}

// A Session is an instance's right to number a producer's batches. One goroutine at a time may append with it.
type Session interface {
	// Newest returns the number after which the instance continues, once the rival's appends have ended.
	Newest(ctx context.Context) (uint64, error)
	Close()
}

// A Maintainer changes segments and settings: a *control.Stream, or a cluster.
type Maintainer interface {
	Seal() (from, to stream.Seq, err error)
	Retain(p retention.Policy, dryRun bool) ([]retention.Dropped, error)
	Compact(ctx context.Context) (stream.CompactReport, error)
	Alter(c stream.Change) (stream.Info, error)
	// Keep adds the checkpoints of a file in the format of kept.json.
	Keep(state []byte) error
}
