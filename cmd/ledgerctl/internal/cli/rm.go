package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/format/metafile"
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
asks for confirmation, and requires --yes if there is no terminal. If DIR is a
symbolic link, the stream behind it is deleted together with the link.`,
		Example: `  ledgerctl rm data/copy`,
	}, func(ctx context.Context, args []string) error {
		return a.rm(ctx, args[0], yes)
	})
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

func (a *app) rm(ctx context.Context, dir string, yes bool) error {
	named := withLinkTarget(dir)
	if named != dir {
		dir = filepath.Clean(dir) // with a final slash, the link would stay
	}
	content, err := a.content(ctx, dir)
	if !yes {
		_, marker := os.Lstat(filepath.Join(dir, metafile.Removed))
		switch interrupted := marker == nil || isPartitions(dir); {
		case errors.Is(err, stream.ErrNotFound) && !interrupted:
			return fmt.Errorf("%w: no stream in %s", stream.ErrNotFound, dir)
		case !a.inTerminal:
			return usagef("rm needs confirmation, and there is no terminal: pass --yes")
		case !a.ask("remove %s: %s?", named, cmp.Or(content, "a stream that can't be read")):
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
		a.note("removed the stream; kept %s because it holds other files", named)
	} else {
		a.note("removed %s", named)
	}
	return nil
}

// withLinkTarget names a directory and, if it is a symbolic link, the one that rm really deletes.
func withLinkTarget(dir string) string {
	if _, err := os.Readlink(filepath.Clean(dir)); err != nil {
		return dir
	}
	target, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return dir
	}
	return fmt.Sprintf("%s and the link %s to it", target, dir)
}

// warnHolds names the consumers that hold records which they have not read, in any partition.
func (a *app) warnHolds(parts []store.Description) {
	unread := make(map[string]uint64)
	for _, d := range parts {
		for _, c := range d.Stats.Consumers {
			unread[c.Name] += min(c.Lag, c.Hold, d.Stats.Records)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(unread)) {
		if n := unread[name]; n > 0 {
			a.warnTier("consumer %s holds %s, which rm deletes too", name, plural(n, "unread record"))
		}
	}
}

// content summarizes what a stream holds, and warns of holds.
func (a *app) content(ctx context.Context, dir string) (text string, err error) {
	err = a.withStream(ctx, dir, func(s *store.Stream) error {
		var d store.Description
		parts, err := s.Describe(ctx)
		if err == nil {
			d = parts[0]
			a.warnHolds(parts)
		}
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
