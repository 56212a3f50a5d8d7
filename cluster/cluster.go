// Package cluster replicates streams: three or five nodes agree on one log, and each makes the
// same streams of it in its own directory. What was acknowledged is on the disks of a majority:
// a machine may burn, and appends go on at another one within a second.
//
// Create begins a cluster in an empty directory, Join adds a node to one, and Open goes on with
// either after a restart. A Node's directory is an ordinary root: each stream in it can be
// read by any program that reads streams, while the node runs. Nobody but the node writes it.
//
//	node, err := cluster.Open("data", cluster.Options{Listen: "10.0.0.1:7400"})
//	...
//	first, end, err := node.Append(ctx, "orders", records)
//
// Appends go to the node that leads, and fail with ErrNotLeader at the others; the error says
// which one does. When Append returns nil the records are on a majority's disks and are seen by
// this node's readers. When its error is ErrUnknown the records may be there or not: whoever
// numbers its batches (AppendOptions) sends the batch again, and it is appended once.
//
// All streams of a cluster share one order and one log. Reading needs no leader: a node's
// streams have what is committed and has arrived there. Node.Barrier waits until that is all
// that was acknowledged anywhere before, and Node.Fresh until it is not older than so much.
//
// docs/cluster.md is about running one, docs/internals/cluster.md about how it works.
package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/cluster/internal/transport"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/raftfiles"
	"example.com/ledger/stream"
)

// Errors, besides those of package stream.
var (
	// ErrNotLeader: this node doesn't lead. Nothing was appended. It comes in a *LeaderError.
	ErrNotLeader = errors.New("cluster: this node is not the leader")
	// ErrUnknown: the records may be appended, or not: the node was stopped, or the context
	// ended, before it was known. Send a numbered batch again, or look.
	ErrUnknown = errors.New("cluster: the change may or may not have been applied")
	// ErrBusy: too much is under way. Nothing was appended.
	ErrBusy = errors.New("cluster: busy")
	// ErrRemoved: the node was removed from its cluster, and has stopped.
	ErrRemoved = errors.New("cluster: this node was removed from its cluster")
	// ErrNoCluster: the directory belongs to no cluster yet: see Create and Join.
	ErrNoCluster = errors.New("cluster: no node in this directory")
	// ErrExists: the directory belongs to a cluster, or has streams.
	ErrExists = errors.New("cluster: the directory is in use")
	// ErrOption: an option is out of range.
	ErrOption = errors.New("cluster: bad option")
	// ErrClosed: the node was closed, or has stopped: see Node.Err.
	ErrClosed = errors.New("cluster: closed")
	// ErrDiverged: this node has other records of the stream than a majority. It doesn't serve it
	// until it has fetched theirs; other nodes do.
	ErrDiverged = errors.New("cluster: replica has diverged from the quorum")
	// ErrStale: this node lacks what was acknowledged of late, or may. It comes in a *StaleError.
	ErrStale = errors.New("cluster: replica is stale")
	// ErrLevel: the cluster's format is newer than what this release knows, or a member's.
	ErrLevel = errors.New("cluster: the format is newer than a node's release")
	// ErrMember: there is no such member, or the change can't be made now.
	ErrMember = errors.New("cluster: membership change refused")
	// ErrTLS: a node's certificate is rejected, or only one of two nodes uses TLS.
	ErrTLS = transport.ErrTLS
	// ErrSecret: two nodes without TLS do not have the same secret. See Options.TLS.
	ErrSecret = transport.ErrSecret
	// ErrDuplicate: another process is running as this node, so this one has stopped.
	ErrDuplicate = errors.New("cluster: another process is running as this node; " +
		"a copy of a node's directory must not run beside the original")
)

// A LeaderError is ErrNotLeader with the node that leads, as far as this one knows.
type LeaderError struct {
	Node    uint64 // 0 if nobody is known to lead
	Address string // where other nodes reach it; "" if not known
	Service string // where clients do: its Options.Service
}

// Error names the leader.
func (e *LeaderError) Error() string {
	if e.Node == 0 {
		return ErrNotLeader.Error() + "; no leader is known"
	}
	return fmt.Sprintf("%v; the leader is node %d at %s", ErrNotLeader, e.Node, cmp.Or(e.Service, e.Address))
}

// Unwrap lets errors.Is find ErrNotLeader.
func (e *LeaderError) Unwrap() error { return ErrNotLeader }

// Options configure a node. Zero values are defaults, but for Listen.
type Options struct {
	// Listen is the address at which other nodes reach this one: HOST:PORT.
	Listen string
	// Advertise is what other nodes are told instead of Listen, where that isn't reachable: a wildcard
	// address, or one behind a port mapping. A host name is resolved for each connection. A node may
	// be opened with other addresses than before; the others follow.
	Advertise string
	// Peers are addresses at which to look for other nodes of the cluster while some are unreachable.
	// They are needed only when all nodes change address at once: then each node needs the new address
	// of one common node.
	Peers []string
	// Service is where clients reach this node. It is passed on to them: see LeaderError.
	Service string
	// Listener is used instead of listening at Listen.
	Listener net.Listener
	// TLS is for connections in both directions: it has a certificate, and says whom to
	// trust. See Node.SetTLS. Without it, nothing is encrypted, and the nodes admit each other by the secret that Create
	// writes to .cluster/secret. Join finds that secret if this user runs a member on this machine. Otherwise copy the
	// file into the new node's directory first.
	TLS *tls.Config

	// ElectionTimeout is after how long without a word of the node that leads another one tries to,
	// or up to twice: 300 ms, 20 ms to a minute. It is to be longer than what keeps a node from
	// answering: a machine that is overloaded, a round trip. Who leads sends five heartbeats in it,
	// so that all nodes are to have the same; while it is being changed they may differ.
	ElectionTimeout time.Duration
	// CheckpointBytes is how much of the log may have to be applied again at a start: 64 MiB.
	CheckpointBytes int64
	// ScrubRate is how many bytes a second of sealed files are read through, so that one that has
	// rotted is found, and fetched from another node, before somebody needs it: 4 MiB.
	ScrubRate int64
	// ReserveBytes is how much of the disk is left to the log, and to what makes room: 256 MiB. A
	// node with less lets another one lead. If none has more, appends fail with stream.ErrNoSpace.
	ReserveBytes int64

	// Tier gives the node access to buckets: pass tier.ServeCluster. Without it the node still votes and
	// leads, but uploads nothing, drops nothing of a tiered stream, and reads only its disk.
	Tier Archiver
	// Evidence has this node's keys and anchors for streams with tamper evidence: see EnableEvidence. Every voter
	// needs a key, because whichever node leads signs. To rotate one, restart the node with the new and the old key.
	Evidence evidence.Options

	Logger       *slog.Logger       // nil discards
	OnLeadership func(Leadership)   // called in order, in a goroutine of its own
	OnEvent      func(stream.Event) // of the node's streams; as in stream.OpenOptions
	// OnIgnored is called by Create with a description of each setting of an adopted stream that the
	// cluster does not apply. Logger gets the same warning.
	OnIgnored func(setting string)

	keepEntries uint64                                                      // of the log behind a checkpoint; for tests
	staysJoint  bool                                                        // a change of the voters isn't finished; for tests
	foldsCase   bool                                                        // its file system ignores case
	level       uint32                                                      // the newest format level that it knows; for tests
	scrubRest   time.Duration                                               // between two rounds; for tests
	trust       time.Duration                                               // for which a check of a small file holds; for tests
	tierEvery   time.Duration                                               // of the work on a bucket; for tests
	tailUnit    time.Duration                                               // a second of the tier's settings; for tests
	logBytes    int64                                                       // of each file of the log; for tests
	dial        func(ctx context.Context, address string) (net.Conn, error) // for tests
}

// Bounds of Options.ElectionTimeout.
const (
	ElectionTimeoutMin = 20 * time.Millisecond
	ElectionTimeoutMax = time.Minute
)

// Defaults of Options.
const (
	electionTimeoutDefault = 300 * time.Millisecond
	checkpointBytesDefault = 64 << 20
	scrubRateDefault       = 4 << 20
	scrubRestDefault       = time.Hour
	trustDefault           = time.Minute
	reserveBytesDefault    = 256 << 20
	// ticksPerElection is how often in an ElectionTimeout the node's clock ticks.
	ticksPerElection = 10
)

func (o Options) withDefaults() Options {
	if o.ElectionTimeout == 0 {
		o.ElectionTimeout = electionTimeoutDefault
	}
	if o.CheckpointBytes == 0 {
		o.CheckpointBytes = checkpointBytesDefault
	}
	if o.ScrubRate == 0 {
		o.ScrubRate = scrubRateDefault
	}
	if o.level == 0 {
		o.level = state.LevelMax
	}
	if o.scrubRest == 0 {
		o.scrubRest = scrubRestDefault
	}
	o.tierEvery = cmp.Or(o.tierEvery, min(tierEveryMax, o.ElectionTimeout/2*retainEvery))
	o.tailUnit = cmp.Or(o.tailUnit, time.Second)
	o.logBytes = cmp.Or(o.logBytes, raftfiles.Bytes())
	if o.trust == 0 {
		o.trust = trustDefault
	}
	if o.ReserveBytes == 0 {
		o.ReserveBytes = reserveBytesDefault
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return o
}

func (o Options) validate() error {
	errs := []error{validateEvidence(o.Evidence)}
	if o.Listen == "" && o.Listener == nil {
		errs = append(errs, fmt.Errorf("%w: no listen address", ErrOption))
	}
	if o.Advertise != "" && o.Advertise != o.Listen {
		errs = append(errs, CheckAddress(o.Advertise))
	}
	for _, peer := range o.Peers {
		errs = append(errs, CheckAddress(peer))
	}
	if o.ElectionTimeout < ElectionTimeoutMin || o.ElectionTimeout > ElectionTimeoutMax {
		errs = append(errs, fmt.Errorf("%w: election timeout %v must be from %v to %v", ErrOption, o.ElectionTimeout,
			ElectionTimeoutMin, ElectionTimeoutMax))
	}
	if o.ReserveBytes < 0 {
		errs = append(errs, fmt.Errorf("%w: ReserveBytes %d", ErrOption, o.ReserveBytes))
	}
	if o.CheckpointBytes < 0 {
		errs = append(errs, fmt.Errorf("%w: CheckpointBytes %d", ErrOption, o.CheckpointBytes))
	}
	if o.ScrubRate < 0 {
		errs = append(errs, fmt.Errorf("%w: ScrubRate %d", ErrOption, o.ScrubRate))
	}
	return errors.Join(errs...)
}

// Leadership is who leads the cluster.
type Leadership struct {
	Term    uint64 // grows with each election
	Node    uint64 // 0 if nobody is known to lead
	Address string // where other nodes reach it
	Service string // where clients do: its Options.Service
	Here    bool   // this node leads
}
