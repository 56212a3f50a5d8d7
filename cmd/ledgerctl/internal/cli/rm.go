package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/metafile"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func newRm(a *app) *cobra.Command {
	var yes bool
	cmd := a.streamVerb(&cobra.Command{
		Use:   "rm DIR [flags]",
		Short: "Remove a stream",
		Long: `Permanently delete a stream, even a corrupt one, including its quarantined
files. The directory is removed unless it holds unrelated files. The command
asks for confirmation, and requires --yes if there is no terminal.

DIR may be ledger://HOST:PORT/NAME, on a server or cluster.`,
		Example: `  ledgerctl rm data/copy`,
	}, func(ctx context.Context, args []string) error {
		return a.rm(ctx, args[0], yes)
	})
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

func (a *app) rm(ctx context.Context, dir string, yes bool) error {
	if !yes {
		content, err := a.content(ctx, dir)
		_, marker := os.Lstat(filepath.Join(dir, metafile.Removed))
		switch interrupted := marker == nil || isPartitions(dir); {
		case errors.Is(err, stream.ErrNotFound) && !interrupted:
			return fmt.Errorf("%w: no stream in %s", stream.ErrNotFound, dir)
		case !a.inTerminal:
			return usagef("rm needs confirmation, and there is no terminal: pass --yes")
		case !a.ask("remove %s: %s?", dir, cmp.Or(content, "a stream that can't be read")):
			return errDeclined
		}
	}
	db, name, err := a.locate(ctx, dir)
	if err != nil {
		return err
	}
	path, _ := filepath.Abs(dir) // "." still exists after its directory is removed
	if err := db.Remove(ctx, name); err != nil {
		return asUsage(err)
	}
	if _, err := os.Stat(path); err == nil {
		a.note("removed the stream; kept %s because it holds other files", dir)
	} else {
		a.note("removed %s", dir)
	}
	return nil
}

// content summarizes what a stream holds.
func (a *app) content(ctx context.Context, dir string) (text string, err error) {
	err = a.withStream(ctx, dir, func(s *store.Stream) error {
		d, err := describe(ctx, s)
		if s.Partitions() > 0 {
			text = plural(uint64(s.Partitions()), "partition")
		} else if err == nil {
			text = plural(d.Stats.Records, "record") + " in " + plural(uint64(d.Stats.Segments), "segment")
		}
		if err == nil && d.Evidence {
			text += ", with tamper evidence and an audit log"
		}
		return err
	})
	return text, err
}
