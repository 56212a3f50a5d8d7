package cli

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/engine/migrate"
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
		Short: "Copy a stream with a new schema, capacity or partitioning",
		Long: `Copy the stream in DIR to a new stream in the directory NEW, with different
fields, time unit, capacity or layout. Sequence numbers, consumers, producer
state, the dictionary and import history are preserved. Nothing is rounded: a
value that does not fit stops the migration, which reports the record's sequence
number. The copy is compared with the source before NEW becomes a stream.

--change, --drop and --rename name the fields of DIR and apply together, in any
order, so two fields can swap names. --key names a field of NEW.

--change id:char24 or id:uuid moves the strings of id from the dictionary into
the records. If DIR has id_hi and id_lo instead, it joins those halves.

The writer can keep running. A later run with the same flags resumes and copies
new records. To minimize downtime, migrate, stop the writer, migrate again with
--quick, and start the writer on NEW.

A partition set keeps its partition count, key and record IDs. --partitions or
--key repartitions a set or a single stream: records are merged by time, keep
their order within each key, and get new sequence numbers from 0. Producer state
and import history are then not copied.

Records that are only in the bucket are downloaded. NEW starts with all records
on disk and uses the same bucket. A running cluster cannot adopt NEW, so migrate
a restored backup of the cluster, and create a new cluster there.

Tamper evidence is not copied. Pass --evidence-key to the last run: it verifies
the source (unless --quick), and starts new evidence that cites the source's
checkpoint.`,
		Example: `  ledgerctl migrate data/fills data/fills2 --add fee:i64:8 --change px:i64:4
  ledgerctl migrate data/fills data/fills2 --rename qty=size --drop acct
  ledgerctl migrate data/orders data/orders2 --change client_order_id:char24
  ledgerctl migrate data/fills data/fills2 --capacity 1048576 --layout rows
  ledgerctl migrate data/fills data/fills8 --partitions 8 --key sym`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 || args[0] == "" || args[1] == "" {
				return usagef("expected two arguments: DIR and NEW")
			}
			a.stream = args[0]
			return nil
		},
		ValidArgsFunction: directories(false),
	}, func(ctx context.Context, args []string) error { return a.migrate(ctx, args[0], args[1], f) })
	flags := cmd.Flags()
	f.register(cmd, "omit the field with this `name`", "change the kind or scale of a `field`, as in px:i64:4")
	f.unit = flagValue[schema.Unit]{name: "unit", parse: schema.ParseUnit}
	flags.Var(&f.unit, "unit", "unit of ts: ns, us or ms")
	f.capacity = flagValue[int]{name: "records", parse: parseCapacity}
	flags.Var(&f.capacity, "capacity", "`records` per segment")
	f.layout = flagValue[segment.Layout]{name: "layout", parse: segment.ParseLayout}
	flags.Var(&f.layout, "layout", "layout of sealed segments: columns, packed or rows")
	flags.BoolVar(&f.quick, "quick", false, "compare only what this run copies")
	flags.BoolVar(&f.skipStranded, "skip-stranded", false, "omit records whose bucket was turned off or replaced")
	flags.IntVar(&f.partitions, "partitions", 0, "repartition into `n` partitions")
	flags.StringVar(&f.key, "key", "", "partition key `field` (the key of DIR)")
	a.addSigning(cmd).explicit = true // signing makes this the last run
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
		return usagef("%s is one stream: --partitions and --key must be given together, as in --partitions 4 --key sym",
			dir)
	}
	info, err := stream.ReadInfo(first)
	if err != nil {
		return err
	}
	if inNodeDirectory(dest) {
		a.note("ledgerctl: warning: %s will not be part of the cluster: only this node lists it, and it takes no appends. "+
			"To migrate a cluster's stream, stop its clients, run ledgerctl cluster backup, restore that backup, "+
			"migrate in the restored directory, and run ledgerctl cluster create there; see docs/schema-changes.md", dest)
	}
	if o, err = f.options(info.Schema); err != nil {
		return err
	}
	signed, err := a.signedDirs(dir)
	if err == nil {
		err = a.checkSources(ctx, signed, f)
	}
	if err != nil {
		return err
	}
	if err := a.copyRecords(ctx, dir, dest, o, f); err != nil {
		return err
	}
	return a.signMigration(ctx, signed, dest, spread)
}

// inNodeDirectory reports whether dir is directly below the root of a cluster's node.
func inNodeDirectory(dir string) bool {
	_, err := cluster.ID(filepath.Join(dir, ".."))
	return err == nil
}

// copyRecords runs a migration and reports its result.
func (a *app) copyRecords(ctx context.Context, dir, dest string, o migrate.Options, f *migrateFlags) (err error) {
	set, spread := isPartitions(dir), f.partitions != 0 || f.key != ""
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
	case set:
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
		if set || spread {
			to = partition.Dir(dest, i)
		}
		a.note("%s holds records %s: %s copied, %d compared; %s", to,
			seqRange(uint64(r.FirstSeq), uint64(r.EndSeq)), plural(r.Copied, "record"), r.Compared, r.Info.Schema)
	}
	a.notePolicyOfCopy(dest)
	return nil
}

// migrationHint adds the way forward to an error.
func migrationHint(err error, dir string) error {
	switch {
	case errors.Is(err, backup.ErrRefused): // it has its own remedy
		return err
	case errors.Is(err, partition.ErrKey):
		return &hintedError{err, "choose another partition key with --key FIELD"}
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
	e, err := editFields(old, c)
	if err != nil {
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
	o.SkipStranded, o.WithoutEvidence = f.skipStranded, true // see signMigration
	if f.layout.set() {
		o.Layout = &f.layout.v
	}
	return o, nil
}

// fieldEdits are what the flags make of a schema's fields.
type fieldEdits struct {
	fields  []schema.Field
	renamed map[string]string // new name to old one
	values  map[string]int64
}

// editFields applies all flags at once. --change, --drop and --rename name fields of the old schema, so that
// their order does not matter.
func editFields(stored *schema.Schema, c schema.Change) (fieldEdits, error) {
	old := joinHalves(stored, c.Widen)
	e := fieldEdits{renamed: map[string]string{}, values: map[string]int64{}}
	changed, newNames := map[string]schema.Field{}, map[string]string{}
	for _, f := range c.Widen {
		if err := requireField(old, "change", f.Name); err != nil {
			return e, err
		}
		if other, twice := changed[f.Name]; twice && other != f {
			return e, usagef("--change: %s is given as both %v and %v", f.Name, other, f)
		}
		changed[f.Name] = f
	}
	for _, name := range c.Retire {
		if err := requireField(old, "drop", name); err != nil {
			return e, err
		}
	}
	for _, r := range c.Rename {
		if err := requireField(old, "rename", r.From); err != nil {
			return e, err
		}
		if _, twice := newNames[r.From]; twice || slices.Contains(c.Retire, r.From) {
			return e, usagef("--rename: %s is also named by another --rename or --drop", r.From)
		}
		newNames[r.From], e.renamed[r.To] = r.To, r.From
	}
	for _, f := range old {
		if slices.Contains(c.Retire, f.Name) {
			continue
		}
		if to, ok := changed[f.Name]; ok {
			f = to
		}
		if to, ok := newNames[f.Name]; ok {
			f.Name = to
		}
		e.fields = append(e.fields, f)
	}
	for _, n := range c.Add {
		e.values[n.Field.Name] = n.Default // also where the old stream has a field of that name
		e.fields = append(e.fields, n.Field)
	}
	return e, nil
}

// joinHalves returns the declared fields of s. Where a change makes an ID of a name that s has only as
// NAME_hi and NAME_lo, one field of that name stands in place of the two.
func joinHalves(s *schema.Schema, changes []schema.Field) []schema.Field {
	var fields []schema.Field
	for _, m := range s.Members() {
		fields = append(fields, m.Field)
	}
	for _, to := range changes {
		high := slices.Index(fields, schema.Field{Name: to.Name + "_hi", Kind: schema.U64})
		low := slices.Index(fields, schema.Field{Name: to.Name + "_lo", Kind: schema.U64})
		_, exists := s.Member(to.Name)
		if to.Kind.IsID() && !exists && high >= 0 && low >= 0 {
			fields[high] = to
			fields = slices.Delete(fields, low, low+1)
		}
	}
	return fields
}

func requireField(fields []schema.Field, flag, name string) error {
	if !slices.ContainsFunc(fields, func(f schema.Field) bool { return f.Name == name }) {
		return usagef("--%s: no field %s in this stream", flag, name)
	}
	return nil
}
