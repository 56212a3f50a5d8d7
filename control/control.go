// Package control maintains streams that are being written: retention, sealing, settings
// and figures are asked of the process that has the stream open, through a Unix socket in
// the stream's directory.
//
// A program offers that with one option, in stream.OpenOptions or stream.Options:
//
//	s, err := stream.Open(dir, stream.OpenOptions{Control: control.Serve})
//
// Open is the other side, and what ledgerctl uses: it opens the stream itself where
// nobody has it, and asks the writer otherwise. Both give the same results.
//
// Only the directory's owner, the account of the program, and root are answered. Appends
// cost the same with and without it, and closing the stream waits for no request.
package control

import (
	"context"
	"errors"
	"time"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// Socket is the name of the socket in a stream's directory.
const Socket = metafile.ControlSocket

var (
	// ErrUnanswered: another process has the stream open, and can't be asked: it doesn't
	// offer control, or ended just now. It comes with a *stream.LockedError.
	ErrUnanswered = errors.New("ledger: the stream's writer does not accept control requests")
	// ErrUnsupported: this system doesn't tell who is at the other end of a Unix socket,
	// so nobody is answered. Linux, macOS and FreeBSD do.
	ErrUnsupported = errors.New("ledger: this system cannot identify the peer of a control socket")
	// ErrAccess: the other end of the socket is neither the owner's nor root's.
	ErrAccess = wire.ErrAccess
)

// Bounds of a conversation.
const (
	requestMax  = 64 << 10         // bytes
	answerMax   = 64 << 20         // bytes
	requestTime = 5 * time.Second  // for a request to arrive, once connected
	answerTime  = 10 * time.Second // for an answer to be taken
	together    = 8                // requests that are worked on at the same time
)

// A request is a JSON object and a line end, and asks for one thing.
type request struct {
	Version int              `json:"v"`
	Do      string           `json:"do"` // hello, sync, seal, retain, compact, alter, keep, carry or stats
	Policy  retention.Policy `json:"policy,omitzero"`
	DryRun  bool             `json:"dry_run,omitempty"`
	Change  stream.Change    `json:"change,omitzero"`
	End     stream.Seq       `json:"end,omitzero"`
	// Size is that of state, whose bytes follow the line.
	Size  int64 `json:"size,omitempty"`
	state []byte
}

const version = 1

// An answer is a JSON object and a line end.
type answer struct {
	Err      *protocol.Error     `json:"error,omitempty"`
	PID      int                 `json:"pid"`
	From, To stream.Seq          `json:",omitempty"`
	Dropped  []retention.Dropped `json:"dropped,omitempty"`
	Info     *stream.Info        `json:"info,omitempty"`
	Stats    *stream.Stats       `json:"stats,omitempty"`

	Compacted stream.CompactReport `json:"compacted,omitzero"`
}

// carryOut does what a request asks for. It is the only place that does, whoever asks.
func carryOut(s *stream.Stream, r request) (a answer, err error) {
	switch {
	case r.Version != version:
		return a, errors.New("ledger: the writer runs another release: use its ledgerctl")
	case r.Do == "hello": // only asks whether a writer listens
	case r.Do == "sync":
		err = s.Sync()
	case r.Do == "seal":
		a.From, a.To, err = seal(s)
	case r.Do == "retain":
		a.Dropped, err = s.Retain(r.Policy, r.DryRun)
	case r.Do == "compact":
		a.Compacted, err = s.Compact(context.Background())
	case r.Do == "alter":
		var info stream.Info
		info, err = s.Alter(r.Change)
		a.Info = &info
	case r.Do == "keep":
		err = stream.Internal(access.Key{}).KeptState(s).Add(r.state)
	case r.Do == "carry":
		err = stream.Internal(access.Key{}).KeptState(s).Carry(r.End)
	case r.Do == "stats":
		var stats stream.Stats
		stats, err = s.Stats()
		a.Stats = &stats
	default:
		return a, errors.New("ledger: the writer runs an older release that does not support this request")
	}
	return a, err
}

// seal seals what is in memory, and returns which records that were.
func seal(s *stream.Stream) (from, to stream.Seq, err error) {
	// Before, because the seal may need the room. Afterwards, so that the caller can see what was dropped.
	s.ApplyRetention()
	defer s.ApplyRetention()
	if from, err = firstUnsealed(s); err != nil {
		return 0, 0, err
	}
	if err := s.Seal(); err != nil {
		return 0, 0, err
	}
	if to, err = firstUnsealed(s); err != nil {
		return 0, 0, err
	}
	return from, max(from, to), nil
}

// firstUnsealed returns the first number that no sealed file holds.
func firstUnsealed(s *stream.Stream) (stream.Seq, error) {
	snap, err := s.Snapshot()
	if err != nil {
		return 0, err
	}
	defer snap.Close()
	list, err := snap.Segments()
	if err != nil {
		return 0, err
	}
	for _, g := range list {
		if g.State != "sealed" {
			return g.First, nil
		}
	}
	return snap.End(), nil
}
