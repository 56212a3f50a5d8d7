package cli

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"example.com/ledger/migrate"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

type migrateFlags struct {
	fieldFlags
	unit                flagValue[schema.Unit]
	capacity            flagValue[int]
	layout              flagValue[segment.Layout]
	quick, skipStranded bool
	partitions          int
	key                 string
}

func newMigrate(a *app) *cobra.Command {
	f := &migrateFlags{}
	cmd := a.verb(&cobra.Command{
		Use:   "migrate DIR NEW [flags]",
		Short: "Copy a stream into one with other fields, capacity or partitions",
		Long: `Copy the stream in DIR into a new one in the directory NEW, with other fields,
another unit of time, capacity or layout. Records keep their numbers. Consumers,
producers, texts and how far imports have come go along. A value that the new
field can't hold ends it with the record's number: nothing is rounded.

It works alongside a live writer. Run again with the same flags it goes on where
it was interrupted, and brings what has been appended since: so migrate while
the writer runs, stop it, run it once more with --quick, and start the writer on
NEW. All is compared with the old stream before NEW becomes a stream.

Of a directory of partitions it copies each; their number, their key and the
ids of records stay. With --partitions or --key the records of DIR, partitions
or one stream, are spread again over others in NEW: by time, and in order for
each key, but numbered from 0. Producers and how far imports have come don't go
along then.

What a tiered stream has in its bucket only is fetched: NEW has all records on
its disk at first, and the same bucket.`,
		Example: `  ledgerctl migrate data/fills data/fills2 --add fee:i64:8 --change px:i64:4
  ledgerctl migrate data/fills data/fills2 --rename qty=size --drop acct
  ledgerctl migrate data/fills data/fills2 --capacity 1048576 --layout rows
  ledgerctl migrate data/fills data/fills8 --partitions 8 --key sym`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 || args[0] == "" || args[1] == "" {
				return usagef("from where to where? name a stream's directory and the new one's")
			}
			a.stream = args[0]
			return nil
		},
		ValidArgsFunction: directories(false),
	}, func(ctx context.Context, args []string) error { return a.migrate(ctx, args[0], args[1], f) })
	flags := cmd.Flags()
	f.register(cmd, "leave out the field of this `name`", "a `field` with another kind or scale, as in px:i64:4")
	f.unit = flagValue[schema.Unit]{name: "unit", parse: schema.ParseUnit}
	flags.Var(&f.unit, "unit", "what ts counts: ns, us or ms")
	f.capacity = flagValue[int]{name: "records", parse: parseCapacity}
	flags.Var(&f.capacity, "capacity", "`records` a segment")
	f.layout = flagValue[segment.Layout]{name: "layout", parse: segment.ParseLayout}
	flags.Var(&f.layout, "layout", "of full segments: columns, packed or rows")
	flags.BoolVar(&f.quick, "quick", false, "compare only what this run copies")
	flags.BoolVar(&f.skipStranded, "skip-stranded", false, "omit records whose bucket was turned off or replaced")
	flags.IntVar(&f.partitions, "partitions", 0, "spread the records over `n` partitions")
	flags.StringVar(&f.key, "key", "", "the `field` by which partitions are chosen (that of DIR)")
	complete(cmd, "unit", "ns", "us", "ms")
	complete(cmd, "layout", layouts...)
	completeWith(cmd, "key", completeColumns)
	return cmd
}

func (a *app) migrate(ctx context.Context, dir, dest string, f *migrateFlags) error {
	var o migrate.Options
	first := dir
	if isPartitions(dir) {
		first = partition.Dir(dir, 0)
	}
	spread := f.partitions != 0 || f.key != ""
	if first == dir && spread && (f.partitions == 0 || f.key == "") {
		return usagef("%s is one stream: --partitions and --key go together, as in --partitions 4 --key sym", dir)
	}
	info, err := stream.ReadInfo(first)
	if err != nil {
		return err
	}
	if info.Durability == stream.Replicated && !spread {
		a.note(replicaCopyNote)
	}
	if o, err = f.options(info.Schema); err != nil {
		return err
	}
	bar := a.progress("records", 1, true)
	defer bar.end()
	o.Progress = func(done, total uint64) { bar.set(int64(done), int64(total)) }
	var buckets []*tier.Remote
	o.Remote = func(dir string) stream.Remote {
		buckets = append(buckets, tier.NewRemote(ctx, dir, tier.Options{}))
		return buckets[len(buckets)-1]
	}
	defer func() {
		for _, b := range buckets {
			b.Close()
		}
	}()
	var reports []migrate.Report
	switch {
	case spread:
		reports, err = partition.Spread(ctx, dir, dest,
			partition.SpreadOptions{Options: o, Partitions: f.partitions, Key: f.key})
	case first != dir:
		reports, err = partition.Migrate(ctx, dir, dest, o)
	default:
		reports = make([]migrate.Report, 1)
		reports[0], err = migrate.Run(ctx, dir, dest, o)
	}
	bar.end()
	if err != nil {
		return migrationHint(err, dir)
	}
	for i, r := range reports {
		to := dest
		if first != dir || spread {
			to = partition.Dir(dest, i)
		}
		a.note("%s holds records %s: %s copied, %d compared; %s", to,
			seqRange(uint64(r.FirstSeq), uint64(r.EndSeq)), plural(r.Copied, "record"), r.Compared, r.Info.Schema)
	}
	return nil
}

// migrationHint adds the way forward to an error.
func migrationHint(err error, dir string) error {
	switch {
	case errors.Is(err, partition.ErrKey):
		return &hintedError{err, "--key FIELD spreads the records by another field of the new ones"}
	case errors.Is(err, stream.ErrExists): // migrate.ErrOther is that, too
		return &hintedError{err, "choose another directory, or remove this one"}
	case errors.Is(err, migrate.ErrValue):
		return &hintedError{err, "choose a kind and scale that hold it, and another directory"}
	case errors.Is(err, stream.ErrOption):
		return &usageError{err}
	case errors.Is(err, stream.ErrTiered):
		return &hintedError{err, "--skip-stranded migrates without them"}
	case errors.Is(err, migrate.ErrBucket):
		return &hintedError{err, "if the bucket is lost for good, run ledgerctl tier set " + dir +
			" --off, then migrate with --skip-stranded"}
	}
	return err
}

// options turns the flags, which say what is different, into what the new stream is.
func (f *migrateFlags) options(old *schema.Schema) (o migrate.Options, err error) {
	c, err := f.parse()
	if err != nil {
		return o, err
	}
	e := fieldEdits{fields: old.Fields(), renamed: map[string]string{}, values: map[string]int64{}}
	if err := e.apply(c); err != nil {
		return o, err
	}
	unit := old.Unit()
	if f.unit.set() {
		unit = f.unit.v
	}
	if o.Schema, err = schema.New(unit, e.fields...); err != nil {
		return o, &usageError{err}
	}
	o.Renamed, o.Values, o.Capacity, o.Quick = e.renamed, e.values, f.capacity.v, f.quick
	o.SkipStranded = f.skipStranded
	if f.layout.set() {
		o.Layout = &f.layout.v
	}
	return o, nil
}

// fieldEdits are a schema's fields while they are changed.
type fieldEdits struct {
	fields  []schema.Field
	renamed map[string]string // new name to old one
	values  map[string]int64
}

func (e *fieldEdits) find(flag, name string) (int, error) {
	i := slices.IndexFunc(e.fields, func(f schema.Field) bool { return f.Name == name })
	if i < 0 {
		return i, usagef("--%s: no field %s in this stream", flag, name)
	}
	return i, nil
}

func (e *fieldEdits) apply(c schema.Change) error {
	for _, f := range c.Widen {
		i, err := e.find("change", f.Name)
		if err != nil {
			return err
		}
		e.fields[i] = f
	}
	for _, name := range c.Retire {
		i, err := e.find("drop", name)
		if err != nil {
			return err
		}
		e.fields = slices.Delete(e.fields, i, i+1)
	}
	for _, r := range c.Rename {
		i, err := e.find("rename", r.From)
		if err != nil {
			return err
		}
		e.fields[i].Name, e.renamed[r.To] = r.To, r.From
	}
	for _, n := range c.Add {
		e.values[n.Field.Name] = n.Default // also where the old stream has a field of that name
		e.fields = append(e.fields, n.Field)
	}
	return nil
}
