package cli

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/records"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// layouts are the names of segment.Layout.
var layouts = []string{"columns", "packed", "rows"}

type createFlags struct {
	shape      string
	fields     []string
	strings    []string
	like       string
	unit       flagValue[schema.Unit]
	capacity   int
	journals   int
	durability flagValue[stream.Durability]
	layout     flagValue[segment.Layout]
	syncEvery  *flagValue[time.Duration]
	policy     policyFlags
	backlog    backlogFlags
	compaction compactFlags
	meanings   meaningFlags
	firstSeq   uint64
	appendTime bool
	partitions int
	key        string
}

func newCreate(a *app) *cobra.Command {
	f := &createFlags{}
	cmd := a.streamVerb(&cobra.Command{
		Use:   "create DIR {--shape NAME | --field FIELD... | --like OLD} [flags]",
		Short: "Create a stream",
		Long: `Create a stream in the directory DIR, and the directory if necessary.

Every record has a sequence number (seq), a timestamp (ts) and up to 16 fields.
Define the fields with --shape, with --like, or with one --field
NAME:KIND[:SCALE] for each field.

  NAME   up to 64 characters of a-z, 0-9 and _
  KIND   an integer: i8, u8, i16, u16, i32, u32, i64 or u64; or an ID that does
         not repeat: uuid, or char8, char16 and so on to char64 for text
  SCALE  the number of decimals: px:i32:2 stores 64123.50 as 6412350

Strings that repeat, such as symbols, are stored as codes in an integer field.
Declare those fields with --strings, so that filters on them work before the
first record.

--durability sets what an acknowledged append survives:
  commit  power loss: the batch is synced before it is acknowledged
  sealed  a process crash; power loss only after its segment is sealed or
          --sync-every has passed
  os      a process crash; sealed segments are not synced either

--partitions and --key create a partition set, which routes each record by its
key. DIR names the set, and DIR@0 its first partition.

The flags that drop segments set the retention policy, which the writer applies
to whole sealed segments. docs/locations.md lists the settings that a cluster
rejects.`,
		Example: `  ledgerctl create data/fills --shape fill
  ledgerctl create data/quotes --unit us \
    --field bid:i64:4 --field ask:i64:4 --field sym:u16
  ledgerctl create data/ticks --shape trade --durability sealed \
    --sync-every 100ms --max-age 30d
  ledgerctl create data/fills --shape fill --partitions 4 --key sym
  ledgerctl create data/copy --like data/fills`,
	}, func(ctx context.Context, args []string) error {
		return a.create(ctx, args[0], f)
	})
	f.add(cmd)
	a.addSigning(cmd).explicit = true
	return cmd
}

func (f *createFlags) add(cmd *cobra.Command) {
	f.unit = flagValue[schema.Unit]{name: "unit", parse: schema.ParseUnit}
	f.durability = flagValue[stream.Durability]{name: "mode", parse: stream.ParseDurability}
	f.layout = flagValue[segment.Layout]{name: "layout", parse: segment.ParseLayout}
	f.syncEvery = durationFlag()
	flags := cmd.Flags()
	flags.StringVar(&f.shape, "shape", "", "`name` of a predefined schema: "+
		strings.Join(shapes.Names(), ", "))
	flags.StringArrayVar(&f.fields, "field", nil, "define a `field`, as in px:i32:2; repeatable")
	flags.StringSliceVar(&f.strings, "strings", nil, "declare that these `fields` hold strings")
	flags.StringVar(&f.like, "like", "", "copy the schema and the meanings of the stream in `dir`")
	flags.Var(&f.unit, "unit", "unit of ts: ns, us or ms (ns)")
	flags.IntVar(&f.capacity, "capacity", stream.CapacityDefault, "`records` per segment")
	flags.IntVar(&f.journals, "journals", stream.JournalsMin, journalsUsage)
	flags.Var(&f.durability, "durability", "durability mode: commit, sealed or os (commit)")
	flags.Var(&f.layout, "layout", "layout of sealed segments: columns, packed or rows (columns)")
	flags.Var(f.syncEvery, "sync-every", "sync interval for the modes sealed and os, as in 100ms")
	flags.Uint64Var(&f.firstSeq, "first-seq", 0, "`seq` of the first record, to continue another stream")
	flags.BoolVar(&f.appendTime, "append-time", false, "set ts to the append time, which never decreases")
	flags.IntVar(&f.partitions, "partitions", 0, "create `n` partitions; requires --key")
	flags.StringVar(&f.key, "key", "", "partition key `field`; records with the same key stay in order")
	f.policy.add(cmd)
	f.backlog.add(cmd)
	f.compaction.add(cmd)
	f.meanings.add(cmd)
	complete(cmd, "shape", shapes.Names()...)
	_ = cmd.MarkFlagDirname("like") // it is there
	complete(cmd, "unit", "ns", "us", "ms")
	complete(cmd, "durability", "commit", "sealed", "os")
	complete(cmd, "layout", layouts...)
}

func (a *app) create(ctx context.Context, dir string, f *createFlags) error {
	h, err := a.newVersions(ctx, f)
	if err != nil {
		return err
	}
	s := h.Newest().Schema
	meanings, err := f.meanings.apply(h)
	if err != nil {
		return err
	}
	if err := records.NewEncoder(s, dictionary.New([16]byte{})).Learn(f.strings...); err != nil {
		return usagef("--strings: %w", err)
	}
	policy, err := f.policy.policy(a, s.Unit())
	if err != nil {
		return err
	}
	backlog, err := f.backlog.value()
	if err != nil {
		return err
	}
	compaction, err := f.compaction.value()
	if err != nil {
		return err
	}
	if err := f.refuseStringsIn(compaction.Tombstone); err != nil {
		return err
	}
	if err := f.checkSizes(); err != nil {
		return err
	}
	db, name, err := a.locate(ctx, dir)
	if err != nil {
		return err
	}
	c := store.Config{
		Schema: s, Capacity: f.capacity, Durability: f.durability.v, Layout: f.layout.v, SyncEvery: f.syncEvery.v,
		Retention: policy, Backlog: backlog, Journals: f.journals, FirstSeq: stream.Seq(f.firstSeq),
		AppendTime: f.appendTime, Partitions: f.partitions, Key: f.key, Compaction: compaction,
	}
	if !meanings.IsZero() {
		c.Meanings = meanings
	}
	err = a.createSigned(ctx, db, name, c)
	if errors.Is(err, errors.ErrUnsupported) && c.Meanings != nil && !f.meanings.given() {
		a.note("ledgerctl: %s is not stated: %v", roles.Spell(h.WithMeanings(meanings)), err)
		c.Meanings = nil
		err = a.createSigned(ctx, db, name, c)
	}
	if errors.Is(err, stream.ErrExists) {
		return a.hintExisting(ctx, dir, err)
	} else if err != nil {
		return asUsage(err)
	}
	if err := declareStrings(ctx, db, name, f.strings); err != nil {
		return withdraw(ctx, db, name, dir, err)
	}
	if created, err := db.Open(ctx, name, store.OpenOptions{}); err == nil {
		if d, err := describe(ctx, created); err == nil {
			c = d.Config // as the location applied it
		}
	}
	a.noteCreated(dir, s, c)
	return nil
}

func (f *createFlags) checkSizes() error {
	if f.capacity < 1 {
		return usagef("--capacity must be at least 1")
	}
	if (f.partitions != 0 || f.key != "") && (f.partitions < 1 || f.key == "") {
		return usagef("--partitions and --key must be given together, as in --partitions 4 --key sym")
	}
	return nil
}

// refuseStringsIn fails if a tombstone compares a field of --strings with a word.
func (f *createFlags) refuseStringsIn(tombstone string) error {
	for _, field := range f.strings {
		withWord := regexp.MustCompile(`\b` + regexp.QuoteMeta(field) + `\s*(==|!=|in\s*\[)\s*["']?[A-Za-z]`)
		if withWord.MatchString(tombstone) {
			return usagef("--tombstone cannot use the strings of %s, whose codes depend on the stream's dictionary", field)
		}
	}
	return nil
}

func (a *app) noteCreated(dir string, s *schema.Schema, c store.Config) {
	each := ""
	if c.Partitions > 0 {
		each = fmt.Sprintf("%d partitions by %s, each ", c.Partitions, c.Key)
	}
	a.note("created %s: %s%s; %s", dir, each, s, settings(c))
	if stated := roles.Spell(versionsOf(c)); stated != "" {
		a.note("meanings: %s", stated)
	}
}

// withdraw removes a new stream whose string fields could not be declared, unless somebody has appended to it.
func withdraw(ctx context.Context, db *store.Store, name, dir string, cause error) error {
	s, err := db.Open(ctx, name, store.OpenOptions{})
	if err == nil {
		for range s.Scan(ctx, store.ScanRequest{Limit: 1}) {
			err = stream.ErrExists // a record, or a failure to prove that there is none
		}
		err = errors.Join(err, s.Close())
	}
	if err == nil {
		err = db.Remove(ctx, name)
	}
	if err != nil {
		return fmt.Errorf("%s was created, but --strings failed: %w", dir, cause)
	}
	return fmt.Errorf("%s was not created: --strings: %w", dir, cause)
}

func declareStrings(ctx context.Context, db *store.Store, name string, fields []string) error {
	if len(fields) == 0 {
		return nil
	}
	s, err := db.Open(ctx, name, store.OpenOptions{Write: true})
	if err != nil {
		return err
	}
	for _, field := range fields {
		if _, err := s.Intern(ctx, field); err != nil {
			return errors.Join(err, s.Close())
		}
	}
	return s.Close()
}

// journalsUsage describes --journals. Cobra takes the word in backquotes for the value.
var journalsUsage = fmt.Sprintf("use `n` write-ahead logs, one per unsealed segment: %d to %d",
	stream.JournalsMin, stream.JournalsMax)

// settings writes what alter could change of a stream, and its layout.
func settings(i store.Config) string {
	text := fmt.Sprintf("%d records per segment, %s, %s", i.Capacity, i.Durability, i.Layout)
	if i.SyncEvery > 0 {
		text += ", synced every " + units.FormatDuration(i.SyncEvery)
	}
	if i.AppendTime {
		text += ", ts is the time of the append"
	}
	if !i.Retention.IsZero() {
		text += ", retention: " + policyText(i.Retention, i.Schema.Unit())
	}
	if !i.Compaction.IsZero() {
		text += ", compacted " + compactionText(i.Compaction)
	}
	if i.Journals > stream.JournalsMin {
		text += fmt.Sprintf(", %d journals", i.Journals)
	}
	if i.Backlog.Records > 0 {
		text += ", waits for consumers " + backlogText(i.Backlog)
	}
	return text
}

// newVersions returns the schema of a new stream, with the meanings that --like copies.
func (a *app) newVersions(ctx context.Context, f *createFlags) (_ *schema.History, err error) {
	var s *schema.Schema
	var meanings *schema.Meanings
	if f.like == "" || f.shape != "" || f.fields != nil {
		if s, err = f.schema(); err != nil {
			return nil, &usageError{err}
		}
		return schema.NewHistory(s), nil
	}
	err = a.withStream(ctx, f.like, func(like *store.Stream) error {
		meanings = roles.Exported(like.Versions(), like.Schema())
		if s = like.Schema(); !a.signing.given && hasEvidence(ctx, like) {
			a.note("ledgerctl: the tamper evidence of %s is not copied; ledgerctl evidence init enables it", f.like)
		}
		return nil
	})
	if err == nil && f.unit.set() {
		s, err = s.WithUnit(f.unit.v)
	}
	if err != nil {
		return nil, err
	}
	return schema.NewHistory(s).WithMeanings(meanings), nil
}

// schema returns the shape, or what the fields make.
func (f *createFlags) schema() (*schema.Schema, error) {
	switch {
	case f.shape == "" && f.fields == nil:
		return nil, errors.New("no schema given: use --shape, --field or --like")
	case f.shape != "" && f.fields != nil:
		return nil, errors.New("--shape cannot be combined with --field")
	case f.like != "":
		return nil, errors.New("--like cannot be combined with --shape or --field")
	case f.shape != "":
		s, ok := shapes.ByName(f.shape)
		if !ok {
			return nil, fmt.Errorf("unknown shape %q: use one of %s", f.shape, strings.Join(shapes.Names(), ", "))
		}
		if f.unit.set() {
			return s.WithUnit(f.unit.v)
		}
		return s, nil
	}
	var fields []schema.Field
	var errs []error
	for _, text := range f.fields {
		field, err := schema.ParseField(text)
		if err != nil { // a field that the message proposes for strings must also be declared
			name, _, _ := strings.Cut(text, ":")
			err = errors.New(wording.Replace(err, name+":u32 for strings", name+":u32 --strings "+name+" for strings"))
		}
		fields, errs = append(fields, field), append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return schema.New(f.unit.v, fields...)
}

// hintExisting suggests rm only if an intact stream is in the way. A directory that does not
// open may hold records that a repair can recover.
func (a *app) hintExisting(ctx context.Context, dir string, err error) error {
	if _, unreadable := a.content(ctx, dir); unreadable != nil {
		return err
	}
	return &hintedError{err, "choose another name, or delete the stream with ledgerctl rm " + dir}
}
