// Package tierapi is the interface between a cluster and a bucket. It lets package cluster upload
// without linking the S3 client, and package tier without linking Raft.
package tierapi

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// Package tier documents and exports these errors.
var (
	ErrFenced = errors.New("tier: another copy of the stream owns it in the bucket; see ledgerctl tier adopt")
	ErrForked = errors.New("tier: the bucket has different records with the same sequence numbers")
	// ErrClock is tier.ErrClock.
	ErrClock = errors.New("tier: the local clock is far ahead of the bucket's")

	ErrUnavailable = errors.New("tier: the archive is unavailable")
)

// ErrBehind means that the cluster has uploaded from a later state than the given one. Retry with a new Cut.
var ErrBehind = errors.New("tier: the bucket is ahead of this node")

// An Archiver gives a cluster node access to buckets.
type Archiver interface {
	// Probe checks settings, and that this process can write to their bucket.
	Probe(ctx context.Context, settings string) error
	// Open returns the bucket of the replica in dir. It sends no request. Unless the settings have
	// a bandwidth, uploads call pace before they send that many bytes.
	Open(dir, cluster string, pace func(ctx context.Context, bytes int)) Bucket
}

// A Recognizer is an Archiver that can tell a bucket that was used from an empty one.
type Recognizer interface {
	// Recognize returns ErrUnavailable if the bucket of the settings is empty. It writes nothing.
	Recognize(ctx context.Context, settings string) error
}

// A Target is a stream's bucket as the replicated state has it.
type Target struct {
	Stream   [16]byte
	Settings string // as in stream.Info
	Term     uint64 // nothing that was cached in another term is used
	Uploaded uint64 // the log says that the bucket has the records below

	Generation uint64 // of the settings; nothing that was cached under another is used
	Used       bool   // the log shows that the bucket has objects, if only of other streams
}

// StateFile, in the folder metafile.Tier of a stream that is not replicated, has its Owner.
const StateFile = metafile.TierState

// An Owner is a copy of a stream that may write to its bucket.
type Owner struct {
	Owner string `json:"owner"`
	Epoch uint64 `json:"epoch,string"`
}

// A Cut is a replicated stream at one log entry.
type Cut struct {
	Target
	Index     uint64
	End       uint64           // after the last record
	Snapshot  *stream.Snapshot // of the local disk, up to End or further
	Retention retention.Policy
	Sidecars  map[string][]byte // by file name
	Consumers []metafile.Consumer
	Producers []byte // their file at End, or nil
	// Previous owned the bucket when the cluster adopted the stream. The cluster takes over from it.
	Previous Owner
	// Agreed reports whether a quorum has this sealed file.
	Agreed func(context.Context, segment.Header) bool
	// ShipOther, if not nil, stores the newest records of another stream now, if that has a tail.
	ShipOther func(ctx context.Context, stream [16]byte)
}

// A Report is what an operation did.
type Report struct {
	Segments int    `json:"segments,omitempty"` // uploaded or expired
	Bytes    int64  `json:"bytes,omitempty"`    // uploaded
	First    uint64 `json:"first,omitempty"`    // after an expiry, the bucket has the records from here
	End      uint64 `json:"end,omitempty"`      // after an upload, it has those below
	Deleted  int    `json:"deleted,omitempty"`  // objects
	Locked   int    `json:"locked,omitempty"`   // objects that could not be deleted yet

	// These are of an expiry, as in tier.ExpireReport. An upload also sets Reinstated.
	Expired    stream.Range `json:"expired,omitzero"`
	Reinstated stream.Range `json:"reinstated,omitzero"`
	Held       string       `json:"held,omitempty"`
	Erased     uint64       `json:"erased,omitempty"`

	// These are of a repair, as in tier.RepairReport.
	Root     uint64         `json:"root,omitempty"`
	Relisted []stream.Range `json:"relisted,omitempty"`
	Uploaded []stream.Range `json:"uploaded,omitempty"`

	// Repeated is set if an attempt was interrupted, as by a change of the leader. The counts and ranges omit its work.
	Repeated bool `json:"repeated,omitempty"`
}

// A Schedule is the periodic work that settings ask for.
type Schedule struct {
	TailSeconds int `json:"tail_seconds"`
	KeepDays    int `json:"keep_days"`
}

// A Bucket is the archive of one replicated stream. It is safe for concurrent use.
type Bucket interface {
	stream.Remote
	// Check reads the bucket, and fails if it lacks what the log says, or has another owner.
	Check(ctx context.Context, t Target) error
	// Upload stores the sealed segments that a quorum has. The report also counts after an error.
	Upload(ctx context.Context, c Cut) (Report, error)
	// ShipTail stores the records after them, and returns where the bucket's records end.
	ShipTail(ctx context.Context, c Cut) (stream.Seq, error)
	// Confirm returns the chosen segments that the bucket is verified to have.
	Confirm(ctx context.Context, t Target, chosen []retention.Dropped) ([]retention.Dropped, error)
	// Expirable returns the sequence number below which all segments are older than that many days, or than the
	// settings allow for 0.
	Expirable(ctx context.Context, t Target, days int) (floor uint64, err error)
	// Expire removes the segments below floor, and deletes the objects that are no longer needed. Unless days is 0,
	// the records that are older are erased, and never come back.
	Expire(ctx context.Context, t Target, days int, floor uint64) (Report, error)
	// Reinstatable returns the expired records that the settings keep and that can be brought back, as of the last
	// upload.
	Reinstatable(ctx context.Context, t Target) (stream.Range, error)
	// Reinstate brings back those from floor on, and returns them.
	Reinstate(ctx context.Context, t Target, floor uint64) (stream.Range, error)
	// Adopt makes the cluster the owner.
	Adopt(ctx context.Context, c Cut) error
	// Repair replaces lost objects from this node's disk and from unlisted segments.
	Repair(ctx context.Context, c Cut) (Report, error)
	// Requests counts the requests since Open.
	Requests() []stream.TierRequests
	// Cached returns the size of the read cache, and how often it lacked a range.
	Cached() (bytes int64, misses uint64)
	Close() error
}

// How often a server expires records. While something holds that back it looks more often, so that the alert ends
// soon after the remedy.
const (
	ExpireEvery     = 24 * time.Hour
	expireHeldEvery = time.Hour
)

// NoteExpiry adds what held back a server's expiry to its figures and its log, and returns when the next one is due.
func NoteExpiry(r Report, s *stream.TierStats, log *slog.Logger, name string) (pause time.Duration) {
	if r.Held != "" && r.Held != s.ExpiryHeld {
		log.Warn("the expiry in the bucket is held back", "stream", name, "by", r.Held)
	}
	s.ExpiryHeld = r.Held
	if r.Held != "" && r.Locked == 0 { // a lock has no remedy
		return expireHeldEvery
	}
	return ExpireEvery
}

// Reinstatement returns the action that brings back expired records.
func Reinstatement(back stream.Range) stream.Action {
	return stream.Action{Kind: stream.ActionReinstate, Reason: "kept by the bucket's setting",
		Ranges: []stream.Range{back}}
}
