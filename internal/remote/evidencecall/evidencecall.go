// Package evidencecall defines the operations on tamper evidence that every location supports. The JSON names,
// including those of nested types, are part of the wire protocol.
package evidencecall

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/evidence"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// The values of Request.Do.
const (
	Init          = "init"
	NewGeneration = "new-generation"
	Checkpoint    = "checkpoint"
	Status        = "status"
	Entries       = "log"
	Prove         = "prove"
	Consistency   = "consistency"
	Verify        = "verify"
)

// EntriesMax is the largest number of audit entries in one response.
const EntriesMax = 1024

// A Request is an operation on the evidence of a plain stream or one partition.
type Request struct {
	Do       string                 `json:"do"`
	WholeSet bool                   `json:"whole_set,omitzero"`  // Init: the caller enables all partitions, which a cluster does at once
	Reason   string                 `json:"reason,omitzero"`     // NewGeneration
	From     int64                  `json:"from,omitzero"`       // Entries
	Seq      uint64                 `json:"seq,string,omitzero"` // Prove
	Older    evidence.Checkpoint    `json:"older,omitzero"`      // Consistency
	At       evidence.Checkpoint    `json:"at,omitzero"`         // Prove, Consistency; zero means the newest
	Verify   evidence.VerifyOptions `json:"verify,omitzero"`
}

// Signs reports whether the operation needs a private key.
func (r Request) Signs() bool { return r.Do == Init || r.Do == NewGeneration || r.Do == Checkpoint }

// HasCheckpoint reports whether the request brings a checkpoint that the stream must extend.
func (r Request) HasCheckpoint() bool {
	return !r.At.IsZero() || !r.Older.IsZero() || len(r.Verify.Against) > 0
}

// A Response has the members that belong to its request.
type Response struct {
	Checkpoint evidence.Checkpoint   `json:"checkpoint,omitzero"`
	Status     evidence.Status       `json:"status,omitzero"`
	Signer     *stream.EvidenceStats `json:"signer,omitzero"` // with Status, if a running process signs the stream
	Entries    []evidence.Entry      `json:"entries,omitzero"`
	Proof      *evidence.Proof       `json:"proof,omitzero"`
	Report     evidence.Report       `json:"report,omitzero"` // findings are not an error of the call

	Remote bool `json:"-"` // another process computed the response
}

// A Runner is a store.Log that runs requests.
type Runner interface {
	Evidence(ctx context.Context, r Request) (Response, error)
}

// On runs a request at the location of a plain stream or one partition.
func On(ctx context.Context, part *store.Stream, r Request) (Response, error) {
	log, err := part.Log(ctx, "tamper evidence")
	if err != nil {
		return Response{}, err
	}
	runner, ok := log.(Runner)
	if !ok {
		return Response{}, fmt.Errorf("%w: tamper evidence at this location", errors.ErrUnsupported)
	}
	if r.Verify.SkipTiered && r.Do != Verify {
		return Response{}, fmt.Errorf("%w: skip_tiered applies only to verify", stream.ErrOption)
	}
	return runner.Evidence(ctx, r)
}

// Run runs any request but Init, which depends on the location. An empty principal means the Log's own.
func Run(ctx context.Context, l *evidence.Log, r Request, principal string) (a Response, err error) {
	switch r.Do {
	case NewGeneration:
		a.Checkpoint, err = l.NewGeneration(ctx, evidence.Start{Principal: principal, Reason: r.Reason})
	case Checkpoint:
		a.Checkpoint, err = l.Checkpoint(ctx)
	case Status:
		a.Status, err = l.Status(ctx)
	case Entries:
		a.Entries, err = l.Entries(ctx, r.From, EntriesMax)
	case Prove:
		a.Proof, err = l.Prove(ctx, stream.Seq(r.Seq), r.At)
	case Consistency:
		a.Proof, err = l.ProveConsistency(ctx, r.Older, r.At)
	case Verify:
		if a.Report, err = l.Verify(ctx, r.Verify); errors.Is(err, evidence.ErrTampered) && a.Report.Err() != nil {
			err = nil
		}
	default:
		err = fmt.Errorf("%w: evidence %.40q: upgrade the server", errors.ErrUnsupported, r.Do)
	}
	return a, err
}

// VerifyLocal runs Verify on the files in dir, without their bucket.
func VerifyLocal(ctx context.Context, dir string, r Request) (Response, error) {
	reader, err := stream.OpenReader(dir)
	if err != nil {
		return Response{}, err
	}
	var a Response
	l, err := evidence.Open(reader, evidence.Options{})
	if err == nil {
		a, err = Run(ctx, l, r, "")
	}
	return a, errors.Join(err, reader.Close())
}

// Enable runs Init. alter changes the stream's settings through its writer.
func Enable(ctx context.Context, l *evidence.Log, start evidence.Start,
	alter func(stream.Change) (stream.Info, error)) (a Response, err error) {
	if err = l.Start(ctx, start); err == nil {
		_, err = alter(stream.Change{Evidence: true})
	}
	if err == nil {
		a.Checkpoint, err = l.Checkpoint(ctx)
	}
	return a, err
}
