// Package replay runs a deterministic state machine from one stream to another, exactly once, at every location.
//
//	err := replay.Run(ctx, orders, fills, book, replay.Options{Dir: "snapshots", Follow: true})
//
// The input stream is the truth. After a restart, Run loads a snapshot of the state and applies the later inputs
// again. It compares their outputs with the stored ones, and appends the rest. docs/replay.md has the rules.
package replay

import (
	"context"
	"encoding"
	"errors"
	"log/slog"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A State is a deterministic state machine. Run calls its methods from the goroutine that called Run.
type State[In, Out any] interface {
	// Apply changes the state by one input, appends its outputs to the empty slice out, and returns that. It must
	// depend only on the state and the input: no clocks, random numbers or map order. It must not keep the result.
	Apply(in *In, out []Out) []Out
	// MarshalBinary returns all that Apply depends on.
	encoding.BinaryMarshaler
	// UnmarshalBinary is called at most once, before Apply.
	encoding.BinaryUnmarshaler
}

// Options configure Run.
type Options struct {
	// Dir is a local directory for the snapshots of this state alone. Run creates and locks it. Without it and
	// Snapshots, every run begins at the first input.
	Dir string
	// Every is the number of inputs between snapshots. 0 means 100,000.
	Every int
	// Follow continues with new inputs until the context ends.
	Follow bool
	// Version identifies the encoding and meaning of the state. Snapshots of another version are not used,
	// except through Convert.
	Version uint32
	// Consumer names the consumer of the input that keeps retention from dropping what the snapshots need. The
	// default is "replay-" and the name of the output, or without an output the last element of Dir, or the name of
	// Snapshots.
	Consumer string
	// OnStep, if not nil, is called at the start, and whenever the outputs of some more inputs are stored. It may
	// read the state. After a restart, it is called again for the inputs since the snapshot. Its error ends Run.
	OnStep func(Progress) error
	// Logger is told of snapshots that cannot be used and outputs that cannot be compared. nil means slog.Default.
	Logger *slog.Logger

	// Snapshots, from EnsureSnapshots, keeps the snapshots of this state alone in a stream, so that replication,
	// tiering and backups cover them. The state may have up to 1 GiB. If Dir is set too, it is only read.
	Snapshots *store.Stream
	// Standby makes Run wait until no other instance with Standby and the same Consumer is running. An instance that
	// loses its turn calls OnStep and OnOutputs no more, and ends with ErrReplaced.
	Standby bool
	// Start, if not nil, is where Run begins unless it has a snapshot of these streams at a later input.
	Start *Start
	// Convert, if not nil, returns the state of a snapshot with an older Version in the present encoding.
	Convert func(version uint32, state []byte) ([]byte, error)
	// Rollback is how long after a change of Version the inputs are held that the previous one needs. 0 means a week.
	Rollback time.Duration
	// OnOutputs, if not nil, is a func(Progress, []Out) error. It is called before OnStep, with the step's outputs as
	// they are stored, if it has any. It may keep them.
	OnOutputs any
}

// A Start is a state and its position, for an input whose beginning is gone or that was replaced on purpose.
type Start struct {
	State  []byte     // as from MarshalBinary; nil leaves the state new
	Input  stream.Seq // the next input to apply
	Output stream.Seq // the number of the first output from there on
}

// Progress tells how far the state is.
type Progress struct {
	Input    stream.Seq // the inputs below are applied
	Output   stream.Seq // their outputs are stored below this number
	CaughtUp bool       // no further input was known when these were read

	// Takeover is higher for each instance with Options.Standby than for all before it, and 0 without Standby. A
	// process can freeze just before it acts, so send the number with each action, and let the receiver refuse
	// one that is below the highest that it has seen.
	Takeover uint64
}

// ErrReplaced means that another instance with Options.Standby has taken over. It is also stream.ErrSeqMismatch.
var ErrReplaced = disk.Sentinel("replay: another instance has taken over", stream.ErrSeqMismatch)

// ErrDiverged means that the output stream holds records that the state does not make from the input. Apply is not
// deterministic or has changed, a snapshot omits part of the state, the input has lost records, or another program
// has appended to the output.
var ErrDiverged = errors.New("replay: the stored outputs do not follow from the input")

const (
	everyDefault    = 100_000
	rollbackDefault = 7 * 24 * time.Hour
)

// Run applies each record of in to state, which must be new, and appends the outputs to out. For a state without
// outputs, out is the zero store.Typed. Each stream is a plain stream or one partition, and only Run appends to out.
//
// Run continues from the state that the last successful start used. A start has succeeded once the state has made all
// stored outputs again, and has then caught up, appended an output or become due for a snapshot. Until then Run writes
// and removes no snapshot.
//
// Run returns nil at the end of the input, or the context's error when that ends. In both cases it has written a
// snapshot if it could. After any other error, discard the state. These errors are particular to Run:
//   - ErrDiverged, with the record and the field.
//   - ErrReplaced, stream.ErrLocked or stream.ErrSeqMismatch, if another instance uses Dir, Snapshots or out.
//   - stream.ErrStreamChanged or stream.ErrVersion, for a snapshot of other streams or of a later release.
//   - stream.ErrDropped, if a necessary input is gone, and stream.ErrRewound, if a stream loses records meanwhile.
func Run[In, Out any](ctx context.Context, in store.Typed[In], out store.Typed[Out], state State[In, Out],
	o Options) error {
	return runOn(ctx, disk.OS(), in, out, state, o)
}
