// Package dirbackup copies all streams of a directory beside their writers, so that a replay continues from the copy.
//
// No stream of the copy may be ahead of one that it follows from. So snapshots are copied first, then outputs, then
// inputs. A first round does the bulk of the work. The second one is short, which keeps the copies close in time, and
// leaves retention little time to drop inputs that the copied snapshots need. If it does, the round is repeated.
package dirbackup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/backup/backuplog"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/replays"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/host"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// roundsMax bounds the rounds that retention can spoil.
const roundsMax = 5

// A Backup is one run.
type Backup struct {
	Dir, Dest string
	// First names streams that are copied in this order: each follows from the next ones.
	First []string
	// Options are those of each stream.
	Options stream.BackupOptions
	// Copy brings the backup of one stream or set up to date. again means that this run has verified it.
	Copy func(name string, o stream.BackupOptions, again bool) error
	// Note receives warnings.
	Note func(string)
}

// Names returns the streams and sets in a directory.
func Names(ctx context.Context, dir string) ([]string, error) {
	db := store.New(host.New(dir, host.NoBuckets{}, host.Options{}))
	names, err := db.List(ctx)
	return names, errors.Join(err, db.Close())
}

// list returns the streams and sets in the directory, and its other subdirectories. The streams include those that a
// store does not list, because they are damaged, unreadable or badly named. Copying them works or reports why not.
func (b Backup) list(ctx context.Context) (names, others []string, _ error) {
	names, err := Names(ctx, b.Dir)
	if err != nil {
		return nil, nil, err
	}
	if len(names) == 0 && len(backup.Removals(b.Dir)) == 0 { // the last removal must reach the backup too
		return nil, nil, fmt.Errorf("%w: %s has no streams", stream.ErrNotFound, b.Dir)
	}
	entries, err := os.ReadDir(b.Dir)
	if err != nil {
		return nil, nil, err
	}
	for _, e := range entries {
		name, dir := e.Name(), filepath.Join(b.Dir, e.Name())
		has := func(file string) bool {
			_, err := os.Stat(filepath.Join(dir, file))
			return err == nil || errors.Is(err, fs.ErrPermission)
		}
		switch {
		case slices.Contains(names, name), e.Type().IsRegular(), strings.HasPrefix(name, "."), name == "lost+found":
		case has(metafile.StreamFile), has(metafile.PartitionsFile), has(metafile.CursorFile):
			names = append(names, name)
		case (e.IsDir() || e.Type() == fs.ModeSymlink) && dir != filepath.Clean(b.Dest):
			others = append(others, dir)
		}
	}
	for _, name := range b.First {
		if !slices.Contains(names, name) {
			return nil, nil, fmt.Errorf("%w: %s has no stream %.70q", stream.ErrNotFound, b.Dir, name)
		}
	}
	return names, others, nil
}

// Run makes or updates the backup. A stream that fails keeps no other from being copied.
func (b Backup) Run(ctx context.Context) error {
	if err := b.check(ctx); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(b.Dir, backup.Older)); err == nil {
		b.Note(filepath.Join(b.Dir, backup.Older) + " has other copies, which the backup leaves out")
	}
	if err := disk.MakeDirs(disk.OS(), b.Dest); err != nil {
		return err
	}
	end, err := backup.BeginWriting(ctx, b.Dest, b.Note)
	if err != nil {
		return err
	}
	defer end()
	b.Options.StartOver = true // the share is mounted
	return b.copyInRounds(ctx)
}

// check refuses a run before it creates Dest.
func (b Backup) check(ctx context.Context) error {
	names, _, err := b.list(ctx)
	if err != nil {
		return err
	}
	if err := backup.CheckOutside(b.Dest); err != nil {
		return err
	}
	live := survey(ctx, b.Dir, names)
	if _, err := live.order(names, b.First, nil); err != nil || b.Options.StartOver {
		return err
	}
	folders := []string{b.Dir} // all the streams of the last backup may have been removed
	for _, l := range live {
		folders = append(folders, filepath.Join(l.dir, metafile.Consumers))
	}
	return backup.CheckMounted(b.Dest, folders, stream.ErrNotFound)
}

// copyInRounds lists the streams in each round, because the backup bears the time of its last one.
func (b Backup) copyInRounds(ctx context.Context) error {
	failures := map[string]error{}
	for round := range roundsMax {
		names, others, err := b.list(ctx)
		if err != nil {
			return err
		}
		maps.DeleteFunc(failures, func(name string, _ error) bool { return !slices.Contains(names, name) })
		live := survey(ctx, b.Dir, names)
		order, err := live.order(names, b.First, replays.Find(b.Dir, nil).Replays)
		if err != nil {
			return err
		}
		listing, unread := backup.List(b.Dir, names)
		if err := b.copyAll(order, &listing, failures); err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		copied := survey(ctx, b.Dest, slices.DeleteFunc(slices.Clone(names), func(name string) bool {
			return errors.Is(failures[name], backup.ErrNotOwner)
		}))
		if err := copied.lowerHolds(live); err != nil {
			return err
		}
		listing.Failed = failures
		failed := errors.Join(unread, listing.Record(b.Dest))
		for _, name := range names {
			failed = errors.Join(failed, failures[name])
		}
		problem := cmp.Or(copied.check(), b.checkOrder(order))
		settled := problem == nil || failed != nil || round == roundsMax-1
		if round > 0 && settled {
			live.noteUncovered(b.Note)
			backuplog.Add(b.Dir, b.Dest)
			return errors.Join(failed, problem, b.checkLeftOut(others))
		}
	}
	return nil
}

// copyAll is one round. failures has an entry for each stream that this run has tried: its first error, or nil.
func (b Backup) copyAll(order []string, listing *backup.Listing, failures map[string]error) error {
	if !b.Options.Adopt {
		if err := listing.CheckOwner(b.Dest, stream.ErrExists); err != nil {
			return err
		}
	}
	refused := b.claimNames(listing)
	if len(failures) == 0 { // so that a restore names the streams that an interrupted run has missed
		if err := listing.Record(b.Dest); err != nil {
			return err
		}
	}
	for _, name := range order {
		earlier, again := failures[name]
		err := refused[name]
		if err == nil {
			o := b.Options
			o.Quick = o.Quick || again
			err = b.Copy(name, o, again)
		}
		failures[name] = cmp.Or(earlier, err)
	}
	return nil
}

// checkLeftOut fails if one of the subdirectories holds a stream, and warns of the others.
func (b Backup) checkLeftOut(dirs []string) (all error) {
	for _, dir := range dirs {
		err := backup.CheckNotNested(dir)
		if err == nil {
			b.Note(dir + " is not a stream, so the backup has nothing of it")
		}
		all = errors.Join(all, err)
	}
	return all
}

// claimNames moves the copies aside whose names other streams now have. It returns the errors of the streams that must
// not be copied, by name.
func (b Backup) claimNames(l *backup.Listing) map[string]error {
	replaced, refused := l.Claim(b.Dest)
	for name, err := range refused {
		refused[name] = fmt.Errorf("%w: %w", stream.ErrExists, err)
	}
	for _, old := range replaced {
		kept, err := backup.Keep(disk.OS(), b.Dest, old)
		refused[old.Name] = err
		if err == nil {
			b.Note(backup.OlderNote(kept))
		}
	}
	return refused
}

// checkOrder fails if a replay has begun during a round, whose streams that round has copied in the wrong order.
func (b Backup) checkOrder(order []string) error {
	for _, r := range replays.Find(b.Dir, nil).Replays {
		names := namesOf(r)
		for i := 1; i < len(names); i++ {
			if at := slices.Index(order, names[i]); at >= 0 && at < slices.Index(order, names[i-1]) {
				return fmt.Errorf("%w: a replay has begun to make %s from %s during the backup: run it again",
					stream.ErrStreamChanged, names[i-1], names[i])
			}
		}
	}
	return nil
}

// namesOf returns the streams or sets of a replay, each before those that it follows from.
func namesOf(r replays.Replay) (names []string) {
	for _, l := range []*replays.Log{r.Snapshots, r.Output, r.Input} {
		if l != nil {
			names = append(names, l.Set)
		}
	}
	return names
}

// order returns the names so that each stream precedes those that it follows from.
func (all logs) order(names, first []string, known []replays.Replay) ([]string, error) {
	after := map[string][]string{} // the streams that must be copied before each
	for i, name := range first {
		after[name] = slices.Clone(first[:i])
	}
	for _, l := range all {
		if l.replica {
			return nil, backup.NodeStream(l.dir, stream.ErrOption)
		}
	}
	for _, r := range known {
		chain := namesOf(r)
		for i := 1; i < len(chain); i++ {
			after[chain[i]] = append(after[chain[i]], chain[i-1])
		}
	}
	// Where nothing else is known, a stream that has consumers is more likely to be an input, above all with a hold.
	rest := slices.Clone(names)
	slices.SortStableFunc(rest, func(a, b string) int { return cmp.Compare(all.consumed(a), all.consumed(b)) })
	var order []string
	for len(rest) > 0 {
		ready := slices.IndexFunc(rest, func(name string) bool {
			return !slices.ContainsFunc(after[name], func(other string) bool {
				return other != name && slices.Contains(rest, other)
			})
		})
		if ready < 0 {
			return nil, fmt.Errorf("%w: some of %v follow from each other in a circle: stop their writers, "+
				"and back each up by itself", stream.ErrOption, rest)
		}
		order = append(order, rest[ready])
		rest = slices.Delete(rest, ready, ready+1)
	}
	return order, nil
}
