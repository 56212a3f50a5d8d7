package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Reasons to skip an intact snapshot.
var (
	errOtherVersion = errors.New("the state has another version")
	errAbandoned    = errors.New("a rollback has abandoned this state")
)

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
	return checkSnapshots(r.Snapshots)
}

// checkSnapshots refuses a stream that cannot hold snapshots. s may be nil.
func checkSnapshots(s *store.Stream) error {
	if s != nil && !s.Schema().Equal(snapshotlog.Schema()) {
		return fmt.Errorf("%w: %s is not from EnsureSnapshots", stream.ErrSchemaMismatch, s.Name())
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
		if r.turn != nil {
			r.output.overtaken = r.turn.confirmLatest
		}
	}
	span, err := firstSpan(ctx, r.in.Stream(), store.ScanRequest{})
	r.next, r.end = span.Next, span.End
	return err
}

// start restores the current snapshot, or the newest before it that fits, and holds the inputs from there on.
func (r *runner[In, Out]) start(ctx context.Context) error {
	restored, err := r.restore(ctx, r.found)
	if err == nil && restored == nil && r.Snapshots != nil { // a backup or a bucket may have more
		var older []*entry
		if older, err = r.shelf.list(ctx, true); err == nil {
			tried := func(e *entry) bool {
				return slices.ContainsFunc(r.found, func(f *entry) bool { return f.id == e.id })
			}
			restored, err = r.restore(ctx, slices.DeleteFunc(standing(older), tried))
		}
	}
	if err == nil && restored == nil {
		err = r.begin(ctx)
	}
	if err == nil && r.shelf != nil && !r.verifying {
		err = r.beginKeeping(ctx, restored)
	}
	if err == nil && !r.verifying {
		err = r.inherit(ctx)
	}
	if err == nil && r.turn != nil {
		err = r.turn.takeNumber(ctx, r.next.Seq)
	}
	if err != nil {
		return err
	}
	r.saved, r.endAtStart = r.next.Seq, r.end
	return r.endStep(ctx)
}

// restore loads the newest usable snapshot of a list, and returns it or nil. Verify takes the oldest.
func (r *runner[In, Out]) restore(ctx context.Context, list []*entry) (*entry, error) {
	candidates := slices.Clone(list)
	if !r.verifying {
		slices.Reverse(candidates)
	}
	for _, e := range candidates {
		if r.verifying && e.next < r.next.Seq {
			continue
		}
		s, usable, err := r.examine(ctx, e)
		if err != nil {
			return nil, err
		}
		if !usable {
			continue
		}
		if !r.readable(s) {
			r.skip(e, fmt.Errorf("%w: %d, not %d", errOtherVersion, s.version, r.Version))
			r.markForRun(e, s)
			continue
		}
		if s.state, err = r.converted(s); err == nil {
			err = r.state.UnmarshalBinary(s.state)
		}
		if err != nil {
			return nil, fmt.Errorf("replay: load %s: %w", e.name, err)
		}
		r.noteGuess(e, list)
		return e, r.moveTo(ctx, s)
	}
	return nil, nil
}

// examine loads a snapshot, and reports whether the streams continue from it.
func (r *runner[In, Out]) examine(ctx context.Context, e *entry) (_ snapshot, usable bool, _ error) {
	if r.Start != nil && e.next <= r.Start.Input {
		return snapshot{}, false, nil
	}
	if e.abandoned {
		if e.version() <= r.Version && !r.verifying {
			r.skip(e, errAbandoned)
		}
		return snapshot{}, false, nil
	}
	s, err := e.load(ctx)
	if r.verifying && errors.Is(err, fs.ErrNotExist) { // the service has removed it meanwhile
		return s, false, nil
	}
	if err == nil {
		err = r.check(ctx, s)
	}
	// A snapshot before the first input holds nothing that replacing a stream could lose.
	replaced := (r.Start != nil || e.next == 0) && errors.Is(err, stream.ErrStreamChanged)
	if errors.Is(err, errCorrupt) || errors.Is(err, stream.ErrRewound) || replaced {
		r.skip(e, err)
		e.useless = true
		return s, false, nil
	}
	if err != nil {
		return s, false, fmt.Errorf("replay: load %s: %w", e.name, err)
	}
	return s, true, nil
}

func (r *runner[In, Out]) skip(e *entry, reason error) {
	r.Logger.Warn("replay: skipping a snapshot", "path", e.name, "error", reason)
}

// readable reports whether this version of the program can load a snapshot's state.
func (r *runner[In, Out]) readable(s snapshot) bool {
	return s.version == r.Version || s.version < r.Version && r.Convert != nil
}

// converted returns the state of a readable snapshot in the present encoding.
func (r *runner[In, Out]) converted(s snapshot) ([]byte, error) {
	if s.version == r.Version {
		return s.state, nil
	}
	return r.Convert(s.version, s.state)
}

// noteGuess warns if another snapshot than the restored one may be the current state. The next one settles it.
func (r *runner[In, Out]) noteGuess(restored *entry, list []*entry) {
	rival := rivalOf(restored, list)
	if rival == nil {
		return
	}
	r.unsaved = true
	if rival.version() <= r.Version {
		r.Logger.Warn("replay: guessing the current state, because two snapshots at one input do not record which "+
			"version ran last; if it is the other one, pass that as Options.Start",
			"input", restored.next, "using", restored.name, "version", restored.version(),
			"other", rival.name, "other_version", rival.version())
	}
}

// moveTo moves to the positions of a snapshot that has passed check.
func (r *runner[In, Out]) moveTo(ctx context.Context, s snapshot) error {
	r.end = max(r.end, s.input.Seq)
	migrated := s.input.Stream != r.in.Stream().ID()
	if r.output != nil {
		r.output.next = s.output.Seq
		if s.output.Stream != r.output.ID() {
			migrated, r.formerOutput = true, s.output.Stream
		}
	}
	if !migrated {
		r.next = s.input
		return nil
	}
	r.unsaved = true // backups and buckets find the streams of a replay by the IDs in its newest snapshot
	span, err := firstSpan(ctx, r.in.Stream(), store.ScanRequest{From: &s.input.Seq, To: &s.input.Seq})
	r.next = span.Next
	return err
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
	if (r.output == nil) != (s.output.Stream == [16]byte{}) {
		return fmt.Errorf("%w: the snapshot belongs to another output stream", stream.ErrStreamChanged)
	}
	var output error
	if r.output != nil {
		output = r.output.check(ctx, s.output)
	}
	if output != nil && s.input.Stream == r.in.Stream().ID() {
		return output
	}
	return cmp.Or(checkHistory(ctx, r.in.Stream(), s.input, "input"), output)
}

// checkHistory is checkPosition that also accepts a position in a stream of which s is a migrated copy. For a position
// in any other stream, the error is stream.ErrStreamChanged.
func checkHistory(ctx context.Context, s *store.Stream, p stream.Position, role string) error {
	if p.Stream == s.ID() {
		return checkPosition(ctx, s, p)
	}
	copied, _ := metafile.MigrationLineages(p.Stream)
	probe := stream.Position{Stream: s.ID(), Lineage: copied, Seq: max(p.Seq, 1)} // 0 is valid in any lineage
	_, err := firstSpan(ctx, s, store.ScanRequest{Resume: store.Cursor{{Next: probe}}})
	if rewound, ok := errors.AsType[*stream.RewoundError](err); ok && rewound.To == 0 { // s lacks the lineage
		return errOtherStream(p, role)
	}
	if err != nil {
		return err
	}
	return checkPosition(ctx, s, stream.Position{Stream: s.ID(), Lineage: p.Lineage, Seq: p.Seq})
}

// errOtherStream refuses a position. The copy of an empty stream has no record by which to tell its origin.
func errOtherStream(p stream.Position, role string) error {
	err := fmt.Errorf("%w: the snapshot belongs to another %s stream", stream.ErrStreamChanged, role)
	if p.Seq > 0 {
		return err
	}
	return fmt.Errorf("%w, or that was migrated while it was empty: then start from the result of ReadSnapshot", err)
}

// checkPosition fails with stream.ErrRewound if records below p were lost. It waits for a node that is behind.
func checkPosition(ctx context.Context, s *store.Stream, p stream.Position) error {
	_, err := firstSpan(ctx, s, store.ScanRequest{Resume: store.Cursor{{Next: p, End: p.Seq}}})
	if errors.Is(err, stream.ErrRange) { // only a writer marks a restored stream as rewound
		return fmt.Errorf("%w: %s ends before record %d", stream.ErrRewound, s.Name(), p.Seq-1)
	}
	return err
}
