package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/replay"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

func newSnapshots(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "snapshots COMMAND",
		Short: "List, read or discard the snapshots of a replay",
		Long: `Manage the saved states of a program that uses the Go package replay. DIR is the
program's stream of snapshots, or the directory in its option Dir.`,
		Example: `  ledgerctl snapshots list data/limits
  ledgerctl snapshots read data/limits 5 > state.json`,
		Args:              missingCommand,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(*cobra.Command, []string) error { return nil },
	}
	cmd.AddCommand(newSnapshotsList(a), newSnapshotsRead(a), newSnapshotsDiscard(a))
	return cmd
}

func newSnapshotsList(a *app) *cobra.Command {
	l := &listFlags{}
	cmd := a.streamVerb(&cobra.Command{
		Use:   "list DIR [flags]",
		Short: "List the snapshots of a replay",
		Long: `List the snapshots that a replay keeps, in the order of writing, and check each
one. The service can keep running.

  id       names the snapshot for read and discard
  version  of the program's state
  input    sequence number of the next input to apply
  output   sequence number of the next output
  bytes    size of the state
  status   current: the next start continues from it
           guessed: the same, but another version may have run last
           older: for a rollback, or in place of an unusable newer one
           abandoned: its version was rolled back, and no start uses it
           corrupt: it cannot be read`,
		Example: `  ledgerctl snapshots list data/limits`,
	}, func(ctx context.Context, args []string) error {
		o, err := a.snapshotsAt(ctx, args[0])
		if err != nil {
			return err
		}
		list, err := replay.ListSnapshots(ctx, o)
		if err != nil {
			return err
		}
		w := a.listing(l, []listing.Column{{Name: "id"}, {Name: "version", Kind: listing.Exact},
			{Name: "input", Kind: listing.Exact}, {Name: "output", Kind: listing.Exact},
			{Name: "bytes", Kind: listing.Number}, {Name: "status"}})
		var row listing.Row
		return writeRows(w, &row, list, func(s replay.Snapshot) {
			row.Text(s.ID)
			row.Uint(uint64(s.Version))
			row.Uint(uint64(s.Input))
			row.Uint(uint64(s.Output))
			row.Int(int64(s.Size))
			row.Text(string(s.Status))
		})
	})
	l.addFormat(cmd)
	return cmd
}

func snapshotArgs(_ *cobra.Command, args []string) error {
	if len(args) != 2 || args[0] == "" {
		return usagef("expected two arguments: DIR and ID")
	}
	return nil
}

func newSnapshotsRead(a *app) *cobra.Command {
	return a.verb(&cobra.Command{
		Use:   "read DIR ID",
		Short: "Print the state in a snapshot",
		Long: `Write a snapshot's state to standard output, as the program has encoded it, and
its position to standard error. replay.Options.Start takes both. On a terminal,
control characters are escaped.`,
		Example:           `  ledgerctl snapshots read data/limits 5 > state.json`,
		Args:              snapshotArgs,
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		o, err := a.snapshotsAt(ctx, args[0])
		if err != nil {
			return err
		}
		start, err := replay.ReadSnapshot(ctx, o, args[1])
		if err != nil {
			return withSnapshotsHint(err, args[0])
		}
		if _, err := a.shown().Write(start.State); err != nil {
			return err
		}
		a.note("a state of %s, before input %d and output %d",
			units.FormatSize(int64(len(start.State))), start.Input, start.Output)
		return nil
	})
}

func newSnapshotsDiscard(a *app) *cobra.Command {
	var yes bool
	cmd := a.verb(&cobra.Command{
		Use:   "discard DIR ID [flags]",
		Short: "Withdraw a snapshot",
		Long: `Withdraw a snapshot for good, so that the next start continues from the one
before it. The last usable snapshot is refused. Stop the service first if its
present state is wrong: otherwise it saves that state again.

The command asks for confirmation, and requires --yes if there is no terminal.`,
		Example:           `  ledgerctl snapshots discard data/limits 5 --yes`,
		Args:              snapshotArgs,
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		dir, id := args[0], args[1]
		if !yes && !a.inTerminal {
			return usagef("discard needs confirmation, and there is no terminal: pass --yes")
		}
		o, err := a.snapshotsAt(ctx, dir)
		if err != nil {
			return err
		}
		if !yes && !a.ask("discard snapshot %s of %s?", id, dir) {
			return errDeclined
		}
		if err := replay.DiscardSnapshot(ctx, o, id); err != nil {
			return withSnapshotsHint(err, dir)
		}
		a.note("discarded snapshot %s of %s", id, dir)
		return nil
	})
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

func withSnapshotsHint(err error, dir string) error {
	if errors.Is(err, stream.ErrNotFound) {
		return &hintedError{err, "ledgerctl snapshots list " + dir + " lists them"}
	}
	return err
}

// snapshotsAt returns the options of a replay whose snapshots are at a location. A directory that is no stream is a
// replay's Dir if it has a snapshot.
func (a *app) snapshotsAt(ctx context.Context, location string) (replay.Options, error) {
	s, err := a.open(ctx, location, store.OpenOptions{MaxStaleness: new(time.Duration)})
	if err == nil || connect.IsRemote(location) {
		return replay.Options{Snapshots: s}, err
	}
	files, _ := os.ReadDir(location) // err says what is wrong with the location
	for _, f := range files {
		if filepath.Ext(f.Name()) == ".snapshot" {
			return replay.Options{Dir: location}, nil
		}
	}
	return replay.Options{}, fmt.Errorf("no snapshots in %s: %w", location, err)
}
