package tier

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"example.com/ledger/internal/engine/replays"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/stream"
)

// CheckReplays returns a sentence for each loss that may keep a service of package replay from starting after a restore.
// restored has the reports of the restores, by the directory of each stream or partition. It also looks at the streams
// beside those, so call it once, after the last restore. It changes nothing.
func CheckReplays(ctx context.Context, restored map[string]RestoreReport, o Options) (losses []string, _ error) {
	c := replayCheck{reports: map[string]RestoreReport{}}
	roots := map[string]bool{}
	for dir, report := range restored {
		c.reports[absolute(dir)] = report
		roots[replays.RootOf(absolute(dir))] = true
	}
	var remotes []*Remote
	remote := func(dir string) stream.Remote {
		remotes = append(remotes, NewRemote(ctx, dir, o))
		return remotes[len(remotes)-1]
	}
	var errs []error
	for _, root := range slices.Sorted(maps.Keys(roots)) {
		c.Survey = replays.Find(root, remote)
		for _, l := range c.Logs {
			errs = append(errs, c.checkSources(l), c.checkHolds(l))
		}
		for _, r := range c.Replays {
			errs = append(errs, c.checkReplay(r))
		}
	}
	for _, r := range remotes {
		errs = append(errs, r.Close())
	}
	return c.losses, errors.Join(errs...)
}

type replayCheck struct {
	*replays.Survey
	reports map[string]RestoreReport
	losses  []string
}

func (c *replayCheck) note(format string, args ...any) {
	c.losses = append(c.losses, fmt.Sprintf(format, args...))
}

func (c *replayCheck) isRestored(l *replays.Log) bool {
	if l == nil {
		return false
	}
	_, ok := c.reports[l.Info.Dir]
	return ok
}

// sourcesOf returns what the bucket has recorded about the sources of a log that was restored.
func (c *replayCheck) sourcesOf(l *replays.Log) []sourceEnd {
	if sources := c.reports[l.Info.Dir].sources; sources != nil {
		return *sources
	}
	return nil
}

// checkSources notes the inputs that an output may follow from, and that are lost. A snapshot that is ahead is harmless
// if an older one fits, which checkReplay decides.
func (c *replayCheck) checkSources(l *replays.Log) error {
	if snapshotlog.Is(l.Info.Schema) {
		return nil
	}
	for _, source := range c.sourcesOf(l) {
		id, err := metafile.ParseID(source.Stream)
		if err != nil {
			return err
		}
		input := c.ByID(id)
		if input == nil {
			c.note("a replay makes %s from %s, which is not beside it: restore that too, up to record %d",
				l.Name, source.Name, source.End)
			continue
		}
		end, err := c.End(input)
		if err != nil {
			return err
		}
		if end < source.End {
			c.note("the records [%d, %d) of %s are lost, and %s may have outputs of them; its replay then fails until "+
				"they are appended again, or it is given replay.Options.Start", end, source.End, input.Name, l.Name)
		}
	}
	return nil
}

// checkReplay notes a state that is lost, and an output of which it is unknown whether it fits the input.
func (c *replayCheck) checkReplay(r replays.Replay) error {
	if !c.isRestored(r.Input) && !c.isRestored(r.Output) && !c.isRestored(r.Snapshots) {
		return nil
	}
	if r.Input == nil {
		c.note("the input of the replay with the snapshots %s is not beside them", r.Snapshots.Name)
		return nil
	}
	if r.Output != nil && c.isRestored(r.Input) && c.sourcesOf(r.Output) == nil {
		end, err := c.End(r.Output)
		if err != nil {
			return err
		}
		if end > 0 {
			c.note("it is not recorded how much of %s the records of %s follow from; if %[1]s has lost some of that, "+
				"the replay fails until it is appended again", r.Input.Name, r.Output.Name)
		}
	}
	input, err := c.Extent(r.Input)
	if err != nil || input.Whole || r.Snapshots == nil {
		return err
	}
	usable, err := c.HasUsableSnapshot(r, input)
	if err == nil && !usable {
		c.note("the state of a replay is lost: no snapshot in %s fits the restored streams, and %s has only the "+
			"records [%d, %d); it needs replay.Options.Start", r.Snapshots.Name, r.Input.Name, input.First, input.End)
	}
	return err
}

// checkHolds notes an input that has lost its beginning, and has a replay of which no snapshot was restored.
func (c *replayCheck) checkHolds(l *replays.Log) error {
	hasSnapshots := func(r replays.Replay) bool { return r.Input == l && r.Snapshots != nil }
	if !c.isRestored(l) || slices.ContainsFunc(c.Replays, hasSnapshots) {
		return nil
	}
	reader, err := stream.OpenReader(l.Info.Dir)
	if err != nil {
		return err
	}
	consumers, _ := reader.Consumers() // it returns those that it can read
	i := slices.IndexFunc(consumers, func(x stream.ConsumerInfo) bool { return x.Hold == snapshotlog.HoldAll })
	if err := reader.Close(); err != nil || i < 0 {
		return err
	}
	input, err := c.Extent(l)
	if err == nil && !input.Whole {
		c.note("no snapshot was restored for the consumer %s of %s, which begins at record %d; if that is a replay, "+
			"its state is lost unless it has a copy of its snapshots", consumers[i].Name, l.Name, input.First)
	}
	return err
}

// snapshotsKeptFrom returns the first record that the bucket needs for the newest snapshot in a root and for those that
// it keeps. For a stream of anything else, it is the highest number.
func (t *Tier) snapshotsKeptFrom(ctx context.Context, root *manifest) (from uint64, err error) {
	if !snapshotlog.Is(t.info.Schema) {
		return math.MaxUint64, nil
	}
	remote := NewRemote(ctx, t.dir, t.o)
	defer func() { _ = remote.Close() }() // it was only read
	r, err := stream.OpenReaderWith(t.dir, stream.ReadOptions{Remote: remote})
	if err != nil {
		return 0, err
	}
	snap, err := r.Snapshot()
	if err != nil {
		return 0, errors.Join(err, r.Close())
	}
	from, err = snapshotlog.KeepsFrom(snap, stream.Seq(root.first()), stream.Seq(root.End))
	return from, errors.Join(err, snap.Close(), r.Close())
}
