package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/engine/follow"
	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const (
	// stepInputs bounds the outputs in memory, and the time until a cancellation is noticed.
	stepInputs = 4096
	// stopTimeout is how long a cancelled run may take to finish its step and write a snapshot.
	stopTimeout = 5 * time.Second
)

var errPanicked = errors.New("replay: Apply panicked")

// A runner is one call of Run.
type runner[In, Out any] struct {
	Options
	in        store.Typed[In]
	out       store.Typed[Out]
	state     State[In, Out]
	output    *output // nil for a state without outputs
	onOutputs func(Progress, []Out) error
	verifying bool                  // nothing is written
	fresh     func() State[In, Out] // of Verify

	keeper
	turn    *turn          // nil without Standby
	keys    *sharedKeys    // nil unless a partition is replayed into its namesake
	marks   []mark         // that are still to be passed, by input
	applied sharedPosition // next after the last step
	started atomic.Bool    // the start has succeeded

	formerOutput [16]byte // the ID in the restored snapshot, if the output is a migrated copy of that stream

	unstored stream.Seq // outputs that Verify has made after the stored ones

	next  stream.Position // of the input
	end   stream.Seq      // of the input, as far as known
	saved stream.Seq      // where the last snapshot was due, or the start

	scratch []Out // of one input
	made    []Out // not yet encoded
	mutable bool  // the next Apply could change an output, so each is encoded at once
	rows    []byte
	codes   codeguard.Collector // of rows
}

func newRunner[In, Out any](in store.Typed[In], out store.Typed[Out], state State[In, Out],
	o Options) (*runner[In, Out], error) {
	if in.Stream() == nil || state == nil || o.Every < 0 || o.Rollback < 0 {
		return nil, fmt.Errorf("%w: replay needs an input and a state, and Every and Rollback cannot be negative",
			stream.ErrOption)
	}
	o.Every = cmp.Or(o.Every, everyDefault)
	o.Rollback = cmp.Or(o.Rollback, rollbackDefault)
	o.Logger = cmp.Or(o.Logger, slog.Default())
	r := &runner[In, Out]{Options: o, in: in, out: out, state: state, mutable: refersToMemory(reflect.TypeFor[Out]())}
	var ok bool
	r.onOutputs, ok = o.OnOutputs.(func(Progress, []Out) error)
	if o.OnOutputs != nil && !ok {
		return nil, fmt.Errorf("%w: OnOutputs is a %T, not a %T", stream.ErrOption, o.OnOutputs, r.onOutputs)
	}
	return r, r.checkStreams()
}

func runOn[In, Out any](ctx context.Context, fsys disk.FS, in store.Typed[In], out store.Typed[Out],
	state State[In, Out], o Options) error {
	r, err := newRunner(in, out, state, o)
	if err != nil {
		return err
	}
	ctx = follow.Patient(ctx)
	if !o.Standby {
		return r.runInTurn(ctx, fsys)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	release, err := r.awaitTurn(ctx, cancel)
	if err != nil {
		return err
	}
	err = r.runInTurn(ctx, fsys)
	if replaced := release(); replaced != nil && errors.Is(err, context.Canceled) {
		return replaced
	}
	return err
}

func (r *runner[In, Out]) runInTurn(ctx context.Context, fsys disk.FS) error {
	defer r.unlockDir()
	// The last instance may still be closing its store.
	if err := r.whileBusy(ctx, stream.ErrLocked, func() error { return r.open(ctx, fsys) }); err != nil {
		return err
	}
	if r.out.Stream() != nil {
		// This makes retention keep the open orders of the two streams, and starts nothing.
		if _, err := r.in.Stream().LiveWith(ctx, store.LiveOptions{Fills: r.out.Stream()}); err != nil {
			return err
		}
	}
	r.keys = newSharedKeys(r.in.Stream(), r.out.Stream())
	if r.shelf != nil || r.turn != nil {
		defer r.showProgress(ctx)()
	}
	err := r.start(ctx)
	if err == nil {
		err = r.run(ctx)
	}
	if err != nil {
		r.undoStart(ctx, err)
	}
	return withWayOn(err)
}

// withWayOn adds the remedy to an error that no restart cures.
func withWayOn(err error) error {
	if errors.Is(err, follow.ErrOtherCluster) {
		return err
	}
	if errors.Is(err, stream.ErrDropped) || errors.Is(err, stream.ErrStreamChanged) || errors.Is(err, ErrDiverged) {
		return fmt.Errorf("%w; unless a backup or the previous program fits these streams, "+
			"Options.Start begins from a given state and position", err)
	}
	if errors.Is(err, partition.ErrKey) {
		return fmt.Errorf("%w; the sets must have had the same number of partitions from the start, each output "+
			"needs the key of an input, and only replays may add strings to the output's key: "+
			"otherwise replay into a new set, or into a plain stream for each partition", err)
	}
	return err
}

// run applies the inputs. Only reading them ends with ctx at once: a step that was cut short would leave the state
// ahead of the outputs, and so prevent the last snapshot.
func (r *runner[In, Out]) run(ctx context.Context) error {
	work, cancel := follow.Grace(ctx, stopTimeout)
	defer cancel()

	request := store.ScanRequest{Resume: store.Cursor{{Next: r.next, End: r.end}}, Follow: r.Follow, OnNote: noNotes}
	for records, err := range r.in.Stream().Scan(ctx, request) {
		var inputs []In
		if err == nil {
			inputs, err = r.in.DecodeContext(ctx, records)
		}
		if err == nil && r.keys != nil {
			err = r.keys.share(ctx, records)
		}
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			return fmt.Errorf("replay: read %s at record %d: %w", r.in.Stream().Name(), r.next.Seq, err)
		}
		span := records.Cursor[0]
		span.Next.Seq -= stream.Seq(len(inputs))
		r.next, r.end = span.Next, max(r.end, span.End) // the scan may have moved to a node that is behind
		for len(inputs) > 0 && ctx.Err() == nil {
			n := min(len(inputs), stepInputs, r.Every-int(r.next.Seq-r.saved))
			if len(r.marks) > 0 {
				n = int(min(stream.Seq(n), r.marks[0].input-r.next.Seq))
			}
			if err := r.step(work, inputs[:n]); err != nil {
				return err
			}
			inputs = inputs[n:]
		}
	}
	if err := r.save(work); err != nil {
		return err
	}
	return ctx.Err()
}

// step applies inputs and stores their outputs.
func (r *runner[In, Out]) step(ctx context.Context, inputs []In) error {
	first, firstOutput := r.next.Seq, r.progress().Output
	r.rows = r.rows[:0]
	size := len(inputs)
	if r.mutable {
		size = 1
	}
	var err error
	for some := range slices.Chunk(inputs, size) {
		if err := r.apply(some); err != nil {
			return err
		}
		if err = r.encode(ctx); err != nil {
			break
		}
	}
	if err == nil && len(r.rows) > 0 {
		err = r.checkBeforeAppend()
	}
	if err == nil && len(r.rows) > 0 {
		err = r.output.write(ctx, codeguard.Rows{Bytes: r.rows, Guard: r.codes.Take()})
	}
	if err != nil {
		return fmt.Errorf("%w (from records %d to %d of %s)", err, first, r.next.Seq-1, r.in.Stream().Name())
	}
	if err := r.reportOutputs(ctx, firstOutput); err != nil {
		return err
	}
	return r.endStep(ctx)
}

// endStep also ends the start. The snapshot comes last, so that a crash cannot skip OnStep.
func (r *runner[In, Out]) endStep(ctx context.Context) error {
	if err := r.passMarks(); err != nil {
		return err
	}
	if err := r.report(ctx); err != nil {
		return err
	}
	return r.saveIfDue(ctx)
}

func (r *runner[In, Out]) apply(inputs []In) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w at record %d of %s: %v\n%s",
				errPanicked, r.next.Seq, r.in.Stream().Name(), p, debug.Stack())
		}
	}()
	r.made = r.made[:0]
	for i := range inputs {
		// Apply never sees earlier outputs, so its result cannot depend on where a step begins.
		r.scratch = r.state.Apply(&inputs[i], r.scratch[:0])
		r.made = append(r.made, r.scratch...)
		r.next.Seq++
	}
	return nil
}

// encode adds the outputs of the last apply to the rows of the step.
func (r *runner[In, Out]) encode(ctx context.Context) error {
	if len(r.made) == 0 {
		return nil
	}
	if r.output == nil {
		return fmt.Errorf("%w: replay has no output stream, and Apply returned outputs", stream.ErrOption)
	}
	if r.verifying {
		return r.encodeStored(ctx)
	}
	rows, err := r.out.EncodeGuarded(ctx, r.rows, r.made, codeguard.Add)
	if err != nil {
		return fmt.Errorf("replay: encode for %s: %w", r.output.Name(), err)
	}
	r.rows = rows.Bytes
	r.codes.Add(rows.Guard)
	return nil
}

// refersToMemory reports whether a copy of a value can still change, as one with a *big.Rat can.
func refersToMemory(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map, reflect.Interface, reflect.Func, reflect.UnsafePointer:
		return t != reflect.TypeFor[*time.Location]()
	case reflect.Array:
		return refersToMemory(t.Elem())
	case reflect.Struct:
		for field := range t.Fields() {
			if refersToMemory(field.Type) {
				return true
			}
		}
	}
	return false
}

func (r *runner[In, Out]) progress() Progress {
	p := Progress{Input: r.next.Seq, CaughtUp: r.next.Seq >= r.end}
	if r.output != nil {
		p.Output = r.output.next
	}
	if r.turn != nil {
		p.Takeover = r.turn.number
	}
	return p
}

// reportOutputs calls OnOutputs. It reads them back, because only the stream has their numbers and assigned times.
func (r *runner[In, Out]) reportOutputs(ctx context.Context, from stream.Seq) error {
	p := r.progress()
	if r.onOutputs == nil || from == p.Output {
		return nil
	}
	if _, err := r.output.position(ctx, p.Output); err != nil { // waits for a node that is behind
		return err
	}
	var outputs []Out
	for some, err := range r.out.Scan(ctx, store.ScanRequest{From: &from, To: &p.Output, OnNote: noNotes}) {
		if err != nil && !removedOnPurpose(err) {
			return fmt.Errorf("replay: read %s: %w", r.output.Name(), err)
		}
		outputs = append(outputs, some...)
	}
	if err := r.turn.confirm(ctx); err != nil {
		return err
	}
	return r.onOutputs(p, outputs)
}

// report calls OnStep, unless the input has ended before it has explained all stored outputs.
func (r *runner[In, Out]) report(ctx context.Context) error {
	p := r.progress()
	r.applied.store(r.next)
	if r.output != nil && p.CaughtUp && p.Output < r.output.end {
		return fmt.Errorf("%w: no input makes records %d to %d of %s: %s ends before record %d",
			ErrDiverged, p.Output, r.output.end-1, r.output.Name(), r.in.Stream().Name(), p.Input)
	}
	if r.OnStep == nil {
		return nil
	}
	if err := r.turn.confirm(ctx); err != nil {
		return err
	}
	return r.OnStep(p)
}
