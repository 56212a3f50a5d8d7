package dirbackup

import (
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// A log is what a backup must know of a plain stream or one partition.
type log struct {
	name, dir string // the name is that of the whole set
	id        [16]byte
	replica   bool
	consumers int
	holds     []stream.ConsumerInfo // those without a limit, as a replay has them
	gaps      []stream.DroppedError
	newest    snapshotlog.Commit // of a stream of snapshots; otherwise zero
}

type logs []*log

// survey reads the streams below root. It leaves out what it cannot read, which copying reports.
func survey(ctx context.Context, root string, names []string) (all logs) {
	for _, name := range names {
		dirs := []string{filepath.Join(root, name)}
		if isSet, _ := partition.Is(dirs[0]); isSet {
			dirs, _ = partition.Dirs(dirs[0])
		}
		for _, dir := range dirs {
			l := &log{name: name, dir: dir}
			if l.read(ctx) == nil {
				all = append(all, l)
			}
		}
	}
	return all
}

func (l *log) read(ctx context.Context) error {
	r, err := stream.OpenReader(l.dir)
	if err != nil {
		return err
	}
	defer r.Close()
	l.id, l.replica = r.Info().ID, r.Info().Durability == stream.Replicated
	consumers, _ := r.Consumers() // it returns those that it can read
	l.consumers = len(consumers)
	l.holds = slices.DeleteFunc(consumers, func(c stream.ConsumerInfo) bool { return c.Hold < math.MaxInt64 })
	snap, err := r.Snapshot()
	if err != nil {
		return err
	}
	defer snap.Close()
	l.gaps = slices.DeleteFunc(snap.Dropped(), func(d stream.DroppedError) bool { return d.Is(stream.ErrTiered) })
	if !snap.Schema().Equal(snapshotlog.Schema()) {
		return nil
	}
	commits := query.From(snap).Where(query.Eq(snapshotlog.KindField, snapshotlog.KindCommit))
	for rows, err := range commits.Reverse().Limit(1).Rows(ctx, "ts") {
		if err != nil {
			return err
		}
		record, err := rows.Record(nil, 0)
		if err != nil {
			return err
		}
		l.newest, _ = snapshotlog.DecodeCommit(record) // a replay passes over a bad one
	}
	return nil
}

func (l *log) lacksFrom(seq uint64) bool {
	return slices.ContainsFunc(l.gaps, func(d stream.DroppedError) bool { return uint64(d.To) > seq })
}

func (all logs) find(id [16]byte) *log {
	if i := slices.IndexFunc(all, func(l *log) bool { return l.id == id }); i >= 0 {
		return all[i]
	}
	return nil
}

// consumed returns 2 if a stream has a hold like that of a replay, 1 if it has other consumers, and otherwise 0.
func (all logs) consumed(name string) int {
	if slices.ContainsFunc(all, func(l *log) bool { return l.name == name && len(l.holds) > 0 }) {
		return 2
	}
	if slices.ContainsFunc(all, func(l *log) bool { return l.name == name && l.consumers > 0 }) {
		return 1
	}
	return 0
}

// lowerHolds moves the holds of the copies back to where they were before the snapshots were copied. Otherwise the
// retention of a restored input could drop what those need, before the replay has started.
func (all logs) lowerHolds(before logs) error {
	for _, earlier := range before {
		l := all.find(earlier.id)
		for i := 0; l != nil && i < len(earlier.holds); i++ {
			hold := earlier.holds[i]
			isReplay := slices.ContainsFunc(all, func(s *log) bool { return s.newest.Input == l.id })
			c, err := stream.OpenConsumer(l.dir, hold.Name)
			if err == nil && isReplay && c.Exists() && c.Position().Seq > hold.Position.Seq {
				err = c.Reset(hold.Position.Seq)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// check fails if a newest snapshot, or an input after it, is missing.
func (all logs) check() error {
	for _, l := range all {
		input := all.find(l.newest.Input)
		if input != nil && (l.lacksFrom(l.newest.First) || input.lacksFrom(l.newest.Next)) {
			return fmt.Errorf("%w: a replay cannot continue from the newest snapshot in %s, which needs %s from record %d",
				stream.ErrDropped, l.dir, input.name, l.newest.Next)
		}
	}
	return nil
}

// noteUncovered warns of replays whose snapshots are in no stream of the directory.
func (all logs) noteUncovered(note func(string)) {
	for _, l := range all {
		if len(l.holds) > 0 && !slices.ContainsFunc(all, func(s *log) bool { return s.newest.Input == l.id }) {
			note(fmt.Sprintf("the backup has no snapshot for the consumer %s of %s; if that is a replay, "+
				"set its Options.Snapshots, or copy its Dir before each backup", l.holds[0].Name, l.name))
		}
	}
}
