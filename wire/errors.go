// Package wire has the errors that a server or a cluster returns to its clients. docs/spec/wire.md defines the
// protocol that carries them.
package wire

import (
	"errors"

	"example.com/ledger/internal/format/producer"
)

// What can go wrong between a client and a server, besides the errors of package
// stream, which cross the wire as themselves. For errors.Is.
var (
	// ErrUnauthorized: the server doesn't know the token or certificate.
	ErrUnauthorized = errors.New("ledger: the server does not accept the credential")
	// ErrAccess: the credential's principal may not do that with the stream.
	ErrAccess = errors.New("ledger: access denied")
	// ErrReadOnly: the server has the streams open for reading only.
	ErrReadOnly = errors.New("ledger: the server is read-only")
	// ErrOverloaded: the server has too many connections, requests or handles.
	// Nothing was done; try again later.
	ErrOverloaded = errors.New("ledger: the server is overloaded")
	// ErrShutdown: the server is ending. Nothing was done; try again at the next one.
	ErrShutdown = errors.New("ledger: the server is shutting down")
	// ErrAborted: an earlier append of the same chain failed, so this one was not
	// appended.
	ErrAborted = errors.New("ledger: not appended: an earlier batch failed")
	// ErrFateUnknown: the batch may have been appended or not, and the answer will
	// not come. Sent again under the same producer's number it is appended once.
	ErrFateUnknown = producer.ErrFateUnknown
	// ErrProducerBusy: another live instance sends under the producer's id.
	ErrProducerBusy = producer.ErrBusy
	// ErrFenced: another instance has taken the producer's id over. It is final.
	ErrFenced = producer.ErrFenced
	// ErrNotLeader: the server belongs to a cluster that another one of its nodes leads.
	// Nothing was done. It comes in a *LeaderError.
	ErrNotLeader = errors.New("ledger: this node is not the leader")
	// ErrDiverged: the server is a cluster's node that has other records of the stream than the
	// others. It serves the stream again when it has theirs; other nodes do now.
	ErrDiverged = errors.New("ledger: replica has diverged from the quorum; retry on another node")
	// ErrStale: the server is a cluster's node that lacks, or may lack, what was acknowledged longer
	// ago than the reader allows. Another node may have it.
	ErrStale = errors.New("ledger: replica exceeds the maximum staleness")
	// ErrProtocol: a peer sent bytes that docs/spec/wire.md doesn't allow. The connection ends.
	ErrProtocol = errors.New("ledger: protocol violated")
	// ErrChecksum: a frame of records was changed on its way. Nothing of it was used.
	ErrChecksum = errors.New("ledger: frame checksum mismatch")
	// ErrNoHandle: the request names a handle that is not open.
	ErrNoHandle = errors.New("ledger: no such handle")
)

// A LeaderError is ErrNotLeader with where clients reach the node that leads: HOST:PORT, or ""
// if that isn't known.
type LeaderError struct{ Service string }

// Error says where the leader is.
func (e *LeaderError) Error() string {
	if e.Service == "" {
		return ErrNotLeader.Error()
	}
	return ErrNotLeader.Error() + "; the leader is at " + e.Service
}

// Unwrap lets errors.Is find ErrNotLeader.
func (e *LeaderError) Unwrap() error { return ErrNotLeader }
