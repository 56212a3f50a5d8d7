package server

import (
	"context"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A mode is how a Registry's streams are written: standalone or clustered. OpenRegistry chooses once, so that
// requests never ask which it is. Roles have been checked when a method is called.
//
// Both read streams from the root directory. A node's copy may be behind its cluster's, which is why reads also
// pass through here.
type mode interface {
	// writer returns nil if the server only reads.
	writer(h *Handle) host.Writer
	create(ctx context.Context, name string, c store.Config) error
	remove(ctx context.Context, name string) error
	intern(ctx context.Context, s *served, field string, entries []dictionary.Entry) ([]uint64, error)
	grow(ctx context.Context, s *served, d *host.Driver, partitions int) error
	alterSchema(ctx context.Context, s *served, d *host.Driver, c stream.Change) error
	// consumer makes a change only in the given term, unless that is 0.
	consumer(ctx context.Context, h *Handle, m *protocol.Commit,
		heard, term uint64) (p stream.Position, moves uint64, err error)
	// lockConsumer returns stream.ErrConsumerBusy if the name is locked in that term.
	lockConsumer(h *Handle, name string, term uint64) (free func(), err error)
	// leaderTerm returns the term in which this node leads, and 0 outside a cluster.
	leaderTerm() (uint64, error)
	// evidenceLog returns the Log that signs the stream, or else one that the stream's users share.
	evidenceLog(ctx context.Context, h *Handle) (*evidence.Log, error)
	enableEvidence(ctx context.Context, p *servedPart, wholeSet bool) (evidencecall.Response, error)
	// checkKeeping returns errors.ErrUnsupported if no positions and orders can be kept yet.
	checkKeeping(ctx context.Context) error
	// manage changes the cluster itself.
	manage(ctx context.Context, do protocol.Change) error

	// recheck is called with a result, such as "no stream", that may only mean that the server is behind. If it
	// returns nil the server has caught up, and the caller looks again.
	recheck(name string, negative error) error
	// list returns the result of names, if the server can vouch for it.
	list(names func() ([]string, error)) ([]string, error)
	// fresh waits until the server has all that was acknowledged longer ago than most.
	fresh(ctx context.Context, most time.Duration) error
	// settle waits until the server has, or will never have, every append that any node has taken.
	settle(ctx context.Context, name string) error
	// whileFresh calls f, which follows a stream, and cancels it with wire.ErrStale when the server cannot
	// keep the staleness bound. A nil bound is none.
	whileFresh(ctx context.Context, bound *time.Duration, f func(context.Context) error) error
	staleness() (age time.Duration, known bool)
	// serves returns wire.ErrDiverged if the server has other records of a stream than its cluster.
	serves(name string) error
	// await waits for records from a number on.
	await(ctx context.Context, h *Handle, from stream.Seq) error
	// elsewhere sends a client to another node if err is a lack of descriptors or memory.
	elsewhere(err error) error
	// readFailure does the same if a read failed because of this node's disk.
	readFailure(err error) error

	// A cluster keeps these in its own state, not in the stream's files.
	showConsumers()
	completeSettings(name string, info *stream.Info)
	completeStats(h *Handle, s *stream.Stats)

	status() *protocol.Cluster
	ready(ctx context.Context) error
	leads(ctx context.Context) error
}
