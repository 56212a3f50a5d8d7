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
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/access"
	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/contents"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/internal/reading/replays"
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
	// Copy brings the backup of one stream or set up to date. again means that this run has verified it.
	Copy func(name string, again bool) error
	// Note receives warnings.
	Note func(string)
}

// Names returns the streams and sets in a directory.
func Names(ctx context.Context, dir string) ([]string, error) {
	db := store.New(host.New(dir, host.NoBuckets{}, host.Options{}))
	names, err := db.List(ctx)
	return names, errors.Join(err, db.Close())
}

// unlisted returns the streams that a store does not list, because they are damaged, unreadable or badly named.
// Copying them works or reports why not. It warns of other directories, so that none is left out silently.
func (b Backup) unlisted(names []string) (streams []string, _ error) {
	entries, err := os.ReadDir(b.Dir)
	for _, e := range entries {
		name, dir := e.Name(), filepath.Join(b.Dir, e.Name())
		has := func(file string) bool {
			_, err := os.Stat(filepath.Join(dir, file))
			return err == nil || errors.Is(err, fs.ErrPermission)
		}
		switch {
		case slices.Contains(names, name), e.Type().IsRegular(), strings.HasPrefix(name, "."), name == "lost+found":
		case has(metafile.StreamFile), has(metafile.PartitionsFile), has(metafile.CursorFile):
			streams = append(streams, name)
		case (e.IsDir() || e.Type() == fs.ModeSymlink) && dir != filepath.Clean(b.Dest):
			b.Note(dir + " is not a stream, so the backup has nothing of it")
		}
	}
	return streams, err
}

// Run makes or updates the backup. A stream that fails keeps no other from being copied.
func (b Backup) Run(ctx context.Context) error {
	names, err := Names(ctx, b.Dir)
	if err != nil {
		return err
	}
	if len(names) == 0 && len(contents.Removals(b.Dir)) == 0 { // the last removal must reach the backup too
		return fmt.Errorf("%w: %s has no streams", stream.ErrNotFound, b.Dir)
	}
	unlisted, err := b.unlisted(names)
	if err != nil {
		return err
	}
	names = append(names, unlisted...)
	for _, name := range b.First {
		if !slices.Contains(names, name) {
			return fmt.Errorf("%w: %s has no stream %.70q", stream.ErrNotFound, b.Dir, name)
		}
	}
	if _, err := os.Stat(filepath.Join(b.Dir, contents.Older)); err == nil {
		b.Note(filepath.Join(b.Dir, contents.Older) + " has other copies, which the backup leaves out")
	}
	if _, err := survey(ctx, b.Dir, names).order(names, b.First, nil); err != nil { // before Dest is created
		return err
	}
	if err := stream.Internal(access.Key{}).MakeDirs(disk.OS(), b.Dest); err != nil {
		return err
	}
	end, err := contents.BeginWriting(ctx, b.Dest, b.Note)
	if err != nil {
		return err
	}
	defer end()
	return b.copyInRounds(ctx, names)
}

func (b Backup) copyInRounds(ctx context.Context, names []string) error {
	failures := map[string]error{}
	for round := range roundsMax {
		live := survey(ctx, b.Dir, names)
		order, err := live.order(names, b.First, replays.Find(b.Dir, nil).Replays)
		if err != nil {
			return err
		}
		listing, unread := contents.List(b.Dir, names)
		refused := b.claimNames(&listing)
		if round == 0 { // so that a restore names the streams that an interrupted run has missed
			if err := listing.Record(b.Dest); err != nil {
				return err
			}
		}
		for _, name := range order {
			err := refused[name]
			if err == nil {
				err = b.Copy(name, round > 0)
			}
			failures[name] = cmp.Or(failures[name], err)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		copied := survey(ctx, b.Dest, names)
		if err := copied.lowerHolds(live); err != nil {
			return err
		}
		listing.Failed = failures
		failed := errors.Join(unread, listing.Record(b.Dest))
		for _, name := range names {
			failed = errors.Join(failed, failures[name])
		}
		problem := cmp.Or(copied.check(), b.checkOrder(order))
		if round > 0 && (problem == nil || failed != nil || round == roundsMax-1) {
			live.noteUncovered(b.Note)
			return errors.Join(failed, problem)
		}
	}
	return nil
}

// claimNames moves the copies aside whose names other streams now have. It returns the errors of the streams that must
// not be copied, by name.
func (b Backup) claimNames(l *contents.Listing) map[string]error {
	replaced, refused := l.Claim(b.Dest)
	for name, err := range refused {
		refused[name] = fmt.Errorf("%w: %w", stream.ErrExists, err)
	}
	for _, old := range replaced {
		kept, err := contents.Keep(disk.OS(), b.Dest, old)
		refused[old.Name] = err
		if err == nil {
			b.Note(contents.OlderNote(kept))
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
			return nil, fmt.Errorf("%w: %s belongs to a cluster: use ledgerctl cluster backup", stream.ErrOption, l.dir)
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
