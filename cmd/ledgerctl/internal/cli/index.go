package cli

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

func newIndex(a *app) *cobra.Command {
	var o stream.IndexOptions
	cmd := a.streamVerb(&cobra.Command{
		Use:   "index DIR [flags]",
		Short: "Build the index of IDs, or change what it covers",
		Long: `Index the sealed segments that the index lacks, including those in the bucket,
and replace damaged index files. Every == and in on an indexed field then reads
only the segments that may have the value.

Writers index the ID fields of local segments by themselves. Run this command
for older history, after a restore, or to index integer fields. It works beside
a running writer, and continues where an interrupted run stopped. It keeps the
old index until the new one is built, and stops before the disk is full.

The index and its settings belong to one directory. Backups and buckets do not
have them. In a cluster, run the command on each node.`,
		Example: `  ledgerctl index data/fills
  ledgerctl index data/fills --integers taker,maker
  ledgerctl index data/fills --off`,
	}, func(ctx context.Context, args []string) error {
		dirs, err := tierDirs(args[0])
		if err != nil {
			return err
		}
		if !a.shared { // each segment is read once
			defer segment.LimitMaps(segment.LimitMaps(2))
		}
		var errs []error // a segment that cannot be read must not leave the other partitions without an index
		for _, dir := range dirs {
			remote := tier.NewRemote(ctx, dir, tier.Options{})
			err := readTierDir(dir, remote, func(r *stream.Reader) error { return a.buildIndex(ctx, r, dir, o) })
			errs = append(errs, err, remote.Close())
			if errors.Is(err, stream.ErrOption) || ctx.Err() != nil {
				break
			}
		}
		return asUsage(errors.Join(errs...))
	})
	cmd.Flags().StringSliceVar(&o.Integers, "integers", nil,
		"also index this `list` of integer fields from now on; '' for none")
	cmd.Flags().BoolVar(&o.Rebuild, "rebuild", false, "build all of the index again")
	cmd.Flags().BoolVar(&o.Off, "off", false, "delete the index, and build none until this command runs again")
	completeWith(cmd, "integers", completeColumns)
	return cmd
}

func (a *app) buildIndex(ctx context.Context, r *stream.Reader, dir string, o stream.IndexOptions) error {
	bar := a.progress("records", 1, true)
	o.Progress = bar.set
	status, err := r.BuildIndex(ctx, o)
	bar.end()
	switch {
	case err != nil:
		return err
	case o.Off:
		a.note("%s: the index is off", dir)
	case status.Fields == nil:
		a.note("%s has no ID fields; name other fields with --integers", dir)
	default:
		a.note("%s: the index of %s covers %s in %d bytes", dir, strings.Join(status.Fields, ", "),
			plural(status.Records, "record"), status.Bytes)
	}
	return nil
}
