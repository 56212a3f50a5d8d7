package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// errOtherVersion marks a snapshot that was written with another Options.Version.
var errOtherVersion = errors.New("the state has another version")

// checkStreams refuses streams that cannot be replayed.
func (r *runner[In, Out]) checkStreams() error {
	in, out := r.in.Stream(), r.out.Stream()
	for _, s := range []*store.Stream{in, out, r.Snapshots} {
		if s != nil && s.Partitions() > 0 {
			return fmt.Errorf("%w: %s is a set of partitions, whose records have no reproducible order: "+
				"replay each partition by itself, as in %[2]s@0", stream.ErrOption, s.Name())
		}
	}
	if out != nil && out.ID() == in.ID() {
		return fmt.Errorf("%w: %s cannot be both the input and the output", stream.ErrOption, in.Name())
	}
	if r.Snapshots != nil && !r.Snapshots.Schema().Equal(snapshotlog.Schema()) {
		return fmt.Errorf("%w: %s is not from EnsureSnapshots", stream.ErrSchemaMismatch, r.Snapshots.Name())
	}
	return nil
}

// open takes the locks, and finds the ends of the streams. Each is read before those that it follows from, so that
// they cover all that another instance has done.
func (r *runner[In, Out]) open(ctx context.Context, fsys disk.FS) (err error) {
	if err := r.openShelves(ctx, fsys); err != nil {
		return fmt.Errorf("replay: snapshots: %w", err)
	}
	if out := r.out.Stream(); out != nil {
		if r.output, err = openOutput(ctx, out, r.Logger, !r.verifying); err != nil {
			return err
		}
	}
	span, err := firstSpan(ctx, r.in.Stream(), store.ScanRequest{})
	r.next, r.end = span.Next, span.End
	return err
}

// start restores the newest snapshot that fits the streams, and holds the inputs from there on.
func (r *runner[In, Out]) start(ctx context.Context) error {
	restored, err := r.restore(ctx, r.found)
	if err == nil && restored == nil && r.Snapshots != nil { // a backup or a bucket may have more
		var older []*entry
		if older, err = r.shelf.list(ctx, true); err == nil {
			tried := func(e *entry) bool {
				return slices.ContainsFunc(r.found, func(f *entry) bool { return f.name == e.name })
			}
			restored, err = r.restore(ctx, slices.DeleteFunc(older, tried))
		}
	}
	if err == nil && restored == nil {
		err = r.begin(ctx)
	}
	if err == nil && r.shelf != nil && !r.verifying {
		err = r.beginKeeping(ctx, restored)
	}
	if err != nil {
		return err
	}
	r.saved = r.next.Seq
	if err := r.report(); err != nil {
		return err
	}
	return r.save(ctx) // a state that was given, converted or moved
}

// restore loads the newest usable snapshot of a list, and returns it or nil. Verify takes the oldest.
func (r *runner[In, Out]) restore(ctx context.Context, list []*entry) (*entry, error) {
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.next, b.next), cmp.Compare(a.version(), b.version()))
	})
	if !r.verifying {
		slices.Reverse(list)
	}
	for _, e := range list {
		if r.Start != nil && e.next <= r.Start.Input || r.verifying && e.next < r.next.Seq {
			continue
		}
		s, err := e.load(ctx)
		if r.verifying && errors.Is(err, fs.ErrNotExist) { // the service has removed it meanwhile
			continue
		}
		if err == nil {
			err = r.check(ctx, s)
		}
		replaced := r.Start != nil && errors.Is(err, stream.ErrStreamChanged)
		if errors.Is(err, errCorrupt) || errors.Is(err, stream.ErrRewound) || errors.Is(err, errOtherVersion) || replaced {
			r.Logger.Warn("replay: skipping a snapshot", "path", e.name, "error", err)
			e.useless = !errors.Is(err, errOtherVersion)
			continue
		}
		if err == nil && s.version != r.Version {
			s.state, err = r.Convert(s.version, s.state)
		}
		if err == nil {
			err = r.state.UnmarshalBinary(s.state)
		}
		if err != nil {
			return nil, fmt.Errorf("replay: load %s: %w", e.name, err)
		}
		r.next, r.end = s.input, max(r.end, s.input.Seq)
		if r.output != nil {
			r.output.next = s.output.Seq
		}
		return e, nil
	}
	return nil, nil
}

// beginAt moves to a given state and position.
func (r *runner[In, Out]) beginAt(start Start) error {
	if outputs := r.progress().Output; start.Input > r.end || start.Output > outputs {
		return fmt.Errorf("%w: Start is at input %d and output %d, but the streams end at %d and %d",
			stream.ErrRange, start.Input, start.Output, r.end, outputs)
	}
	r.next.Seq = start.Input
	if r.output != nil {
		r.output.next = start.Output
	}
	if start.State == nil {
		return nil
	}
	if err := r.state.UnmarshalBinary(start.State); err != nil {
		return fmt.Errorf("replay: load Start.State: %w", err)
	}
	return nil
}

// begin moves to Options.Start, or to the first records that the streams ever had.
func (r *runner[In, Out]) begin(ctx context.Context) error {
	in := r.in.Stream()
	config, err := describe(ctx, in)
	if err != nil {
		return err
	}
	if !config.Compaction.IsZero() {
		return fmt.Errorf("%w: %s is compacted, so a replay would not see the same inputs", stream.ErrOption, in.Name())
	}
	if r.Start != nil {
		return r.beginAt(*r.Start)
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
	case s.version > r.Version, s.version < r.Version && r.Convert == nil:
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
