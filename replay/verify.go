package replay

import (
	"bytes"
	"context"
	"encoding"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Verify runs a program against the stored history and writes nothing, so it is safe beside the running service.
// newState returns a new state each time.
//
// It checks the inputs from the oldest usable snapshot of o, and those from o.Start or the first input if they still
// exist. It applies them twice: as Run does, and then with a state that is often saved and loaded. The error is
// ErrDiverged if either makes other outputs than the stored ones, or if they end in different states. It is also
// ErrDiverged if the program arrives at a stored snapshot with another state or another number of outputs. What cannot
// be compared is logged. Follow, Standby, OnStep and OnOutputs belong to the service, and have no effect.
func Verify[In, Out any, S State[In, Out]](ctx context.Context, in store.Typed[In], out store.Typed[Out],
	newState func() S, o Options) error {
	if newState == nil {
		return fmt.Errorf("%w: replay needs a state", stream.ErrOption)
	}
	o.Follow, o.Standby, o.OnStep, o.OnOutputs = false, false, nil, nil
	fresh := func() State[In, Out] { return newState() }
	fromSnapshot, err := newVerifier(ctx, in, out, fresh, o)
	if err != nil {
		return err
	}
	marks, err := fromSnapshot.storedMarks(ctx)
	if err != nil {
		return err
	}
	checked := fromSnapshot.next.Seq
	if err := fromSnapshot.verify(ctx, marks); err != nil {
		return err
	}
	if fromSnapshot.unstored > 0 {
		fromSnapshot.Logger.Warn("replay: the program makes outputs after the last stored one, which is right only "+
			"if the service has yet to apply their inputs", "outputs", fromSnapshot.unstored, "stream", out.Stream().Name())
	}

	// That alone may prove nothing: after a clean stop, the only snapshot can be at the end of the input.
	o.Dir, o.Snapshots = "", nil
	whole, err := newVerifier(ctx, in, out, fresh, o)
	if err == nil && whole.next.Seq < checked {
		err = whole.verify(ctx, marks)
	}
	if errors.Is(err, stream.ErrDropped) {
		fromSnapshot.Logger.Warn("replay: only the inputs after a snapshot are verified",
			"from", checked, "to", fromSnapshot.next.Seq, "error", err)
		return nil
	}
	return err
}

// A verifier checks the inputs from one starting point.
type verifier[In, Out any] struct {
	*runner[In, Out]
	first *recorded[In, Out]
}

func newVerifier[In, Out any](ctx context.Context, in store.Typed[In], out store.Typed[Out],
	fresh func() State[In, Out], o Options) (*verifier[In, Out], error) {
	first := &recorded[In, Out]{State: fresh()}
	r, err := newRunner(in, out, first, o)
	if err != nil {
		return nil, err
	}
	r.verifying, r.fresh = true, fresh
	if err := r.open(ctx, disk.OS()); err != nil {
		return nil, err
	}
	return &verifier[In, Out]{runner: r, first: first}, r.start(ctx)
}

func (v *verifier[In, Out]) verify(ctx context.Context, marks []mark) error {
	r, first, fresh := v.runner, v.first, v.fresh
	input, output, end := r.next, r.progress().Output, r.end
	r.marks = marks
	if err := r.passMarks(); err != nil {
		return err
	}
	if err := r.run(ctx); err != nil {
		return err
	}
	firstEnd := r.next.Seq

	second := &reloading[In, Out]{State: fresh(), fresh: fresh, due: 1, every: r.Every}
	if first.loaded != nil {
		second.err = second.UnmarshalBinary(first.loaded)
	}
	r.state, r.next, r.saved, r.end = second, input, input.Seq, end
	r.marks, r.unstored = nil, 0
	if r.output != nil {
		r.output.next = output
	}
	err := r.run(ctx)
	if second.err != nil {
		return fmt.Errorf("replay: save and load the state: %w", second.err)
	}
	if err == nil && r.next.Seq == firstEnd {
		err = r.compareState(first, second, "the final state differs")
	}
	if errors.Is(err, ErrDiverged) || errors.Is(err, errPanicked) {
		return fmt.Errorf("%w; that happens only after a restart, so a snapshot omits part of the state", err)
	}
	return err
}

// A recorded state remembers the snapshot that it began with, which the service may remove meanwhile.
type recorded[In, Out any] struct {
	State[In, Out]
	loaded []byte
}

// UnmarshalBinary implements State.
func (s *recorded[In, Out]) UnmarshalBinary(b []byte) error {
	s.loaded = slices.Clone(b)
	return s.State.UnmarshalBinary(b)
}

// A part of the state may matter for only a few inputs, so restarts are as frequent as their cost allows. The interval
// grows by one input for so many bytes of the snapshot, or so many inputs before it. It at most doubles.
const (
	reloadBytes  = 256
	reloadInputs = 256
)

// A reloading state goes through a snapshot at growing intervals, as if its program restarted.
type reloading[In, Out any] struct {
	State[In, Out]
	fresh               func() State[In, Out]
	applied, due, every int
	err                 error
}

// Apply implements State.
func (s *reloading[In, Out]) Apply(in *In, out []Out) []Out {
	if s.applied == s.due && s.err == nil {
		var size int
		s.State, size, s.err = reload(s.State, s.fresh)
		s.due += min(1+max(size/reloadBytes, s.applied/reloadInputs), s.applied, s.every)
	}
	s.applied++
	return s.State.Apply(in, out)
}

// reload returns a new state from the snapshot of s, and the size of that.
func reload[In, Out any](s State[In, Out], fresh func() State[In, Out]) (State[In, Out], int, error) {
	loaded := fresh()
	saved, err := s.MarshalBinary()
	if err != nil {
		return loaded, 0, err
	}
	return loaded, len(saved), loaded.UnmarshalBinary(slices.Clone(saved))
}

// compareState returns ErrDiverged with a text if two states save different values. It compares what is loaded from
// their snapshots, because the bytes may differ, for example by the order of a map.
func (r *runner[In, Out]) compareState(a, b State[In, Out], differs string) error {
	var loaded []State[In, Out]
	for _, s := range []State[In, Out]{a, a, b} {
		state, _, err := reload(s, r.fresh)
		if err != nil {
			return fmt.Errorf("replay: save and load the state: %w", err)
		}
		loaded = append(loaded, state)
	}
	place, different := difference(loaded[0], loaded[2])
	if !different || savesSame(loaded[0], loaded[2]) {
		return nil
	}
	if own, unstable := difference(loaded[0], loaded[1]); unstable {
		r.Logger.Warn("replay: states cannot be compared, because loading one twice gives different values",
			"input", r.next.Seq, "field", own)
		return nil
	}
	return fmt.Errorf("%w: %s, in %s", ErrDiverged, differs, place)
}

// savesSame reports whether two states have the same encoding.
func savesSame(a, b encoding.BinaryMarshaler) bool {
	first, errFirst := a.MarshalBinary()
	second, errSecond := b.MarshalBinary()
	return errFirst == nil && errSecond == nil && bytes.Equal(first, second)
}

// encodeStored is encode for Verify. It leaves out the outputs that are not stored yet, and adds no string to the
// dictionary.
func (r *runner[In, Out]) encodeStored(ctx context.Context) error {
	next := r.output.next + stream.Seq(len(r.rows)/r.output.Schema().Width())
	stored := r.made[:min(stream.Seq(len(r.made)), r.output.end-next)]
	r.unstored += stream.Seq(len(r.made) - len(stored))
	rows, err := r.out.EncodeGuarded(ctx, r.rows, stored, codeguard.Refuse)
	if errors.Is(err, codeguard.ErrUnknown) && len(r.output.added) > 0 { // no record may have that field yet
		rows, err = r.out.EncodeGuarded(ctx, r.rows, stored, codeguard.Placeholder)
	}
	if errors.Is(err, codeguard.ErrUnknown) {
		return fmt.Errorf("%w: %w", ErrDiverged, err)
	}
	r.rows = rows.Bytes
	return err
}
