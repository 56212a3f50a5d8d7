package cli

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/ledger/internal/listing"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// forEach are the verbs that do their work in each partition. The others take a directory of
// partitions as one: they merge the partitions by time, or have nothing to do with streams.
var forEach = []string{"stat", "segments", "retain", "seal", "alter", "export", "repair"}

func isPartitions(dir string) bool {
	is, err := partition.Is(dir)
	return is && err == nil
}

// partitioned runs a verb, for each partition where its argument is a directory of such
// and the verb isn't one that takes them as one.
func (a *app) partitioned(cmd *cobra.Command, args []string,
	run func(ctx context.Context, args []string) error) error {
	name, ctx := commandName(cmd), cmd.Context()
	named := cmd.Flags().Changed("name") // of a consumer
	if name == "verify" || name == "consumers" && !named {
		all, err := expandPartitions(args)
		if err != nil {
			return err
		}
		return run(ctx, all)
	}
	if len(args) == 0 || isRemote(args[0]) || !isPartitions(args[0]) {
		return run(ctx, args)
	}
	switch {
	case name == "alter" && onlyFlag(cmd, "partitions"):
		return a.growPartitions(cmd, args[0])
	case slices.Contains(forEach, name) || name == "consumers":
		return a.eachPartition(cmd, args, run)
	}
	return run(ctx, args)
}

// onlyFlag reports whether that flag is set, and no other one of the verb's own.
func onlyFlag(cmd *cobra.Command, name string) bool {
	only := cmd.Flags().Changed(name)
	cmd.Flags().Visit(func(f *pflag.Flag) {
		only = only && (f.Name == name || cmd.InheritedFlags().Lookup(f.Name) != nil)
	})
	return only
}

// expandPartitions puts the partitions' directories in the place of theirs.
func expandPartitions(args []string) ([]string, error) {
	var all []string
	for _, dir := range args {
		if isRemote(dir) || !isPartitions(dir) {
			all = append(all, dir)
			continue
		}
		dirs, err := partition.Dirs(dir)
		if err != nil {
			return nil, err
		}
		all = append(all, dirs...)
	}
	return all, nil
}

// eachPartition runs a verb for one partition after the other. Its listings become one,
// with a column for the partition; an exported file becomes one for each.
func (a *app) eachPartition(cmd *cobra.Command, args []string,
	run func(ctx context.Context, args []string) error) error {
	dirs, err := partition.Dirs(args[0])
	if err != nil {
		return err
	}
	out := ""
	if cmd.Name() == "export" {
		out, _ = cmd.Flags().GetString("output")
		if out == "-" {
			return usagef("each partition has a file of its own: give -o FILE, or name one, such as %s", dirs[0])
		}
	} else {
		a.part = &partListing{}
		defer func() { a.part = nil }()
	}
	froms, err := backupsOf(cmd, len(dirs))
	if err != nil {
		return err
	}
	damage := error(nil)
	for i, dir := range dirs {
		if a.stream = dir; out != "" {
			end := filepath.Ext(out)
			name := fmt.Sprintf("%s-%03d%s", strings.TrimSuffix(out, end), i, end)
			if err := cmd.Flags().Set("output", name); err != nil {
				return err
			}
		}
		if a.part != nil {
			a.part.partition = i
		}
		if i < len(froms) {
			if err := cmd.Flags().Set("from", froms[i]); err != nil {
				return err
			}
		}
		err := run(cmd.Context(), slices.Concat([]string{dir}, args[1:]))
		if errors.Is(err, errDamage) { // it has been reported
			damage = err
		} else if err != nil {
			return err
		}
	}
	if a.part != nil && a.part.w != nil {
		return errors.Join(damage, a.part.w.Close())
	}
	return damage
}

// backupsOf returns the partitions of the backup that repair is to take records from, if it
// is given one. Partitions that were added after it have none.
func backupsOf(cmd *cobra.Command, partitions int) ([]string, error) {
	if cmd.Name() != "repair" || !cmd.Flags().Changed("from") {
		return nil, nil
	}
	from, err := cmd.Flags().GetString("from")
	if err != nil {
		return nil, err
	}
	if !isPartitions(from) {
		return nil, usagef("--from: %s is no backup of partitions", from)
	}
	dirs, err := partition.Dirs(from)
	if err != nil {
		return nil, err
	}
	return append(dirs, make([]string, max(0, partitions-len(dirs)))...), nil
}

// A partListing is one listing of rows of all partitions, each with its partition.
type partListing struct {
	w         listing.Writer // nil until one begins
	partition int
	hidden    bool // the partition is not among the columns that were asked for
	whole     bool // one run of the verb prints all
	row       listing.Row
}

// begin begins the listing, or goes on with it.
func (p *partListing) begin(a *app, l *listFlags, columns []listing.Column) listing.Writer {
	if p.w == nil {
		if !p.hidden {
			columns = slices.Concat([]listing.Column{{Name: "partition", Kind: listing.Number}}, columns)
		}
		alone := *a
		alone.part = nil
		p.w = alone.listing(l, columns)
	}
	return p
}

// Write adds the partition to the row.
func (p *partListing) Write(r *listing.Row) error {
	if p.hidden {
		return p.w.Write(r)
	}
	if p.row.Reset(); p.partition < 0 { // of a stream without partitions, among others
		p.row.Empty()
	} else {
		p.row.Int(int64(p.partition))
	}
	for i := range r.Len() {
		p.row.Buf = append(p.row.Buf, r.Cell(i)...)
		p.row.End()
	}
	return p.w.Write(&p.row)
}

func (p *partListing) Flush() error { return p.w.Flush() }

// Close leaves the listing open for the next partition, if there is one.
func (p *partListing) Close() error {
	if p.whole {
		return p.w.Close()
	}
	return nil
}

// A view is what a verb asks about: a snapshot of a stream, or one of each partition, of
// which the first is at hand for what all have.
type view struct {
	*stream.Snapshot
	all []*stream.Snapshot
	id  [16]byte // of the stream, or of the set of partitions
}

func oneView(snap *stream.Snapshot) view {
	return view{snap, []*stream.Snapshot{snap}, snap.Position(0).Stream}
}

// withView calls f with what a stream, or a directory of partitions, holds now.
func (a *app) withView(dir string, f func(view) error) error {
	if !isPartitions(dir) {
		return a.withSnapshot(dir, func(snap *stream.Snapshot) error { return f(oneView(snap)) })
	}
	return a.withPartitions(dir, func(r *partition.Reader, snap partition.Snapshot) error {
		return f(partitionView(r, snap))
	})
}

func partitionView(r *partition.Reader, snap partition.Snapshot) view {
	return view{snap[0], snap, r.ID()}
}

// scanAll is scan for a view. Numbers are those of one partition, and no range of all.
func (f *rangeFlags) scanAll(v view, dir string) (*scan, error) {
	s, err := f.scan(v.Snapshot, dir)
	if err != nil || len(v.all) == 1 {
		return s, err
	}
	if f.from.set() || f.to.set() {
		return nil, usagef("--from and --to are numbers of one partition: name it, such as %s, or use --since and --until", dir)
	}
	s.from, s.to = 0, math.MaxUint64
	return s, nil
}

// parts yields the parts of a scan, to name what is gone and to show how far it is. Of
// partitions the query does the first.
func (v view) parts(s *scan) iter.Seq2[stream.Part, error] {
	if len(v.all) > 1 {
		return func(func(stream.Part, error) bool) {}
	}
	return v.Parts(s.from, s.to)
}
