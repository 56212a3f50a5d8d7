package replay

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"regexp"
	"slices"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// errOtherVersion marks a snapshot that was written with another Options.Version.
var errOtherVersion = errors.New("the state has another version")

// start checks the streams, and restores the newest snapshot that fits them.
func (r *runner[In, Out]) start(ctx context.Context) (err error) {
	in, out := r.in.Stream(), r.out.Stream()
	for _, s := range []*store.Stream{in, out} {
		if s != nil && s.Partitions() > 0 {
			return fmt.Errorf("%w: %s is a set of partitions, whose records have no reproducible order: "+
				"replay each partition by itself, as in %[2]s@0", stream.ErrOption, s.Name())
		}
	}
	if out != nil && out.ID() == in.ID() {
		return fmt.Errorf("%w: %s cannot be both the input and the output", stream.ErrOption, in.Name())
	}
	// The output's end is read first, so that the input's end covers all that another instance has applied.
	if out != nil {
		if r.output, err = openOutput(ctx, out, r.Logger); err != nil {
			return err
		}
	}
	span, err := firstSpan(ctx, in, store.ScanRequest{})
	if err != nil {
		return err
	}
	r.next, r.end = span.Next, span.End
	restored, older, err := r.restore(ctx)
	if err == nil && !restored {
		err = r.begin(ctx)
	}
	if err == nil && r.snapshots != nil {
		err = r.hold(ctx, older)
	}
	if err != nil {
		return err
	}
	r.saved = r.next.Seq
	return r.report()
}

// begin moves to the first records that the streams ever had.
func (r *runner[In, Out]) begin(ctx context.Context) error {
	in := r.in.Stream()
	config, err := describe(ctx, in)
	if err != nil {
		return err
	}
	if !config.Compaction.IsZero() {
		return fmt.Errorf("%w: %s is compacted, so a replay would not see the same inputs", stream.ErrOption, in.Name())
	}
	r.next.Seq = config.FirstSeq
	if r.output != nil {
		config, err = describe(ctx, r.output.Stream)
		r.output.next = config.FirstSeq
	}
	return err
}

// describe returns a stream's settings. It visits every segment, so a start from a snapshot does without it.
func describe(ctx context.Context, s *store.Stream) (store.Config, error) {
	all, err := s.Describe(ctx)
	if err != nil {
		return store.Config{}, fmt.Errorf("replay: %s: %w", s.Name(), err)
	}
	return all[0].Config, nil
}

// noNotes drops the warning about busts and corrections: a state machine must get them as stored.
func noNotes(string) {}

// firstSpan returns the range of a scan, and reads no records.
func firstSpan(ctx context.Context, s *store.Stream, r store.ScanRequest) (span store.Span, err error) {
	r.Checkpoints, r.OnNote = true, noNotes
	for records, err := range s.Scan(ctx, r) {
		if err != nil {
			return span, fmt.Errorf("replay: %s: %w", s.Name(), err)
		}
		return records.Cursor[0], nil
	}
	return span, fmt.Errorf("replay: %s: a scan ended without a checkpoint", s.Name())
}

// restore loads the newest usable snapshot. It also returns the input at which a fallback would begin.
func (r *runner[In, Out]) restore(ctx context.Context) (restored bool, older stream.Seq, _ error) {
	if r.snapshots == nil {
		return false, 0, nil
	}
	for i, seq := range slices.Backward(r.snapshots.found) {
		path := r.snapshots.path(seq)
		s, err := r.snapshots.read(seq)
		if err == nil {
			err = r.check(ctx, s)
		}
		if errors.Is(err, errCorrupt) || errors.Is(err, stream.ErrRewound) || errors.Is(err, errOtherVersion) {
			r.Logger.Warn("replay: skipping a snapshot", "path", path, "error", err)
			continue
		}
		if err == nil {
			err = r.state.UnmarshalBinary(s.state)
		}
		if err != nil {
			return false, 0, fmt.Errorf("replay: load %s: %w", path, err)
		}
		r.next, r.end = s.input, max(r.end, s.input.Seq)
		if r.output != nil {
			r.output.next = s.output.Seq
		}
		if i > 0 {
			older = r.snapshots.found[i-1]
		}
		return true, older, nil
	}
	return false, 0, nil
}

// check returns nil if the streams still have the history that a snapshot was made from.
func (r *runner[In, Out]) check(ctx context.Context, s snapshot) error {
	var outputID [16]byte
	if r.output != nil {
		outputID = r.output.ID()
	}
	switch {
	case s.input.Stream != r.in.Stream().ID():
		return fmt.Errorf("%w: the snapshot belongs to another input stream", stream.ErrStreamChanged)
	case s.output.Stream != outputID:
		return fmt.Errorf("%w: the snapshot belongs to another output stream", stream.ErrStreamChanged)
	case s.version != r.Version:
		return fmt.Errorf("%w: %d, not %d", errOtherVersion, s.version, r.Version)
	}
	if r.output != nil {
		if err := r.output.check(ctx, s.output); err != nil {
			return err
		}
	}
	return checkPosition(ctx, r.in.Stream(), s.input)
}

// checkPosition fails with stream.ErrRewound if records below p were lost. It waits for a node that is behind.
func checkPosition(ctx context.Context, s *store.Stream, p stream.Position) error {
	_, err := firstSpan(ctx, s, store.ScanRequest{Resume: store.Cursor{{Next: p, End: p.Seq}}})
	if errors.Is(err, stream.ErrRange) { // only a writer marks a restored stream as rewound
		return fmt.Errorf("%w: %s ends before record %d", stream.ErrRewound, s.Name(), p.Seq-1)
	}
	return err
}

// hold keeps retention from dropping the inputs from seq on.
func (r *runner[In, Out]) hold(ctx context.Context, seq stream.Seq) error {
	name := r.consumerName()
	c, err := r.in.Stream().Consumer(ctx, name)
	if err == nil {
		err = c.Reset(ctx, seq)
	}
	if err == nil {
		err = c.Hold(ctx, math.MaxInt64)
	}
	if err != nil {
		return fmt.Errorf("replay: consumer %s of %s: %w", name, r.in.Stream().Name(), err)
	}
	return nil
}

var notInConsumerName = regexp.MustCompile(`[^\w.-]`)

func (r *runner[In, Out]) consumerName() string {
	if r.Consumer != "" {
		return r.Consumer
	}
	name := filepath.Base(r.Dir)
	if r.output != nil {
		name = r.output.Name()
	}
	return "replay-" + notInConsumerName.ReplaceAllString(name, "-")
}
