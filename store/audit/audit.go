// Package audit gives access to a stream's tamper evidence at every kind of location. Package evidence documents the
// operations. Package audit is separate from package store so that only programs that use it link the cryptography.
//
// For a directory, pass the signing keys and anchors in connect.Options.Evidence or to local.OpenSigning. A server or
// cluster signs with its own keys. A server without tamper evidence fails with errors.ErrUnsupported.
package audit

import (
	"context"
	"fmt"
	"iter"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A Log gives access to the tamper evidence of a plain stream or one partition. It is valid while the stream is open.
type Log struct{ part *store.Stream }

// Of returns the evidence of a plain stream or one partition. For a set, call it with each of Stream.Parts.
func Of(part *store.Stream) Log { return Log{part} }

func (l Log) run(ctx context.Context, r evidencecall.Request) (evidencecall.Response, error) {
	return evidencecall.On(ctx, l.part, r)
}

// Enable permanently enables tamper evidence for a stream or for all partitions of a set, and returns each partition's
// checkpoint. If Enable is interrupted, call it again. A cluster refuses to enable just one partition of a set.
func Enable(ctx context.Context, s *store.Stream) (all []evidence.Checkpoint, err error) {
	parts, err := s.Parts(ctx)
	for _, part := range parts {
		a, err := Of(part).run(ctx, evidencecall.Request{Do: evidencecall.Init, WholeSet: s.Partitions() > 0})
		if err != nil {
			return all, err
		}
		all = append(all, a.Checkpoint)
	}
	return all, err
}

// Checkpoint syncs the stream if possible, and signs a checkpoint (a Merkle root) of the durable records. It sends the
// checkpoint to the anchors, which keep copies outside the stream.
func (l Log) Checkpoint(ctx context.Context) (evidence.Checkpoint, error) {
	a, err := l.run(ctx, evidencecall.Request{Do: evidencecall.Checkpoint})
	return a.Checkpoint, err
}

// NewGeneration restarts the stream's tamper evidence: it abandons the current Merkle trees and starts new trees.
func (l Log) NewGeneration(ctx context.Context, reason string) (evidence.Checkpoint, error) {
	a, err := l.run(ctx, evidencecall.Request{Do: evidencecall.NewGeneration, Reason: reason})
	return a.Checkpoint, err
}

// A Status reports how many of a stream's records are covered by tamper evidence.
type Status struct {
	evidence.Status
	Signer *stream.EvidenceStats // nil unless a running process is known to sign the stream
}

// Status returns the coverage statistics and the newest checkpoint. It needs no key.
func (l Log) Status(ctx context.Context) (Status, error) {
	a, err := l.run(ctx, evidencecall.Request{Do: evidencecall.Status})
	return Status{a.Status, a.Signer}, err
}

// Entries yields the audit log of the current generation (see NewGeneration) from an index on. It stops after an error.
func (l Log) Entries(ctx context.Context, from int64) iter.Seq2[evidence.Entry, error] {
	return func(yield func(evidence.Entry, error) bool) {
		for next := max(from, 0); ; next += evidencecall.EntriesMax {
			a, err := l.run(ctx, evidencecall.Request{Do: evidencecall.Entries, From: next})
			if err != nil {
				yield(evidence.Entry{}, err)
				return
			}
			for _, e := range a.Entries {
				if !yield(e, nil) {
					return
				}
			}
			if len(a.Entries) < evidencecall.EntriesMax {
				return
			}
		}
	}
}

// Prove returns a proof that the given checkpoint covers record seq. A zero Checkpoint selects the newest checkpoint.
func (l Log) Prove(ctx context.Context, seq stream.Seq, at evidence.Checkpoint) (*evidence.Proof, error) {
	return proofOf(l.run(ctx, evidencecall.Request{Do: evidencecall.Prove, Seq: uint64(seq), At: at}))
}

// ProveConsistency proves that the second checkpoint extends the first. If the second is zero, the newest is used.
func (l Log) ProveConsistency(ctx context.Context, older, newer evidence.Checkpoint) (*evidence.Proof, error) {
	return proofOf(l.run(ctx, evidencecall.Request{Do: evidencecall.Consistency, Older: older, At: newer}))
}

func proofOf(a evidencecall.Response, err error) (*evidence.Proof, error) {
	if err == nil && a.Proof == nil {
		err = fmt.Errorf("%w: the response has no proof", evidence.ErrMalformed)
	}
	return a.Proof, err
}
