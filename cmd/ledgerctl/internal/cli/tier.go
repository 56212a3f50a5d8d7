package cli

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

func newTier(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "tier COMMAND",
		Short: "Keep sealed segments in object storage",
		Long: `Archive a stream's sealed segments in an S3-compatible bucket or a directory.
Retention then drops local segments only after the bucket has them, and dump,
query, candles and export read local and archived records as one stream.
ledgerctl serve uploads in the background.

DIR may be a partition set. For a cluster, give the stream's directory on any
running node.

Credentials come from the environment (AWS_ACCESS_KEY_ID,
AWS_SECRET_ACCESS_KEY), the AWS credentials file or the instance role.`,
		Example: `  ledgerctl tier set data/fills s3://archive/venue --region eu-central-1
  ledgerctl tier upload data/fills
  ledgerctl tier status data/fills`,
		Args:              missingCommand,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(*cobra.Command, []string) error { return nil },
	}
	cmd.AddCommand(a.signs(newTierSet(a)), newTierStatus(a), newTierUpload(a), newTierRestore(a), newTierVerify(a),
		newTierExpire(a), newTierHeal(a), newTierAdopt(a), newTierTables(a))
	return cmd
}

// bucketFlags say what a bucket's URL doesn't.
type bucketFlags struct{ o bucket.Options }

func (f *bucketFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.o.Endpoint, "endpoint", "",
		"URL of an S3-compatible server other than AWS, as in https://HOST:PORT")
	cmd.Flags().StringVar(&f.o.Region, "region", "", "region of the bucket (detected)")
	cmd.Flags().BoolVar(&f.o.PathStyle, "path-style", false, "use path-style bucket addressing, as for MinIO and Ceph")
}

// withOff are the flags that tier set --off accepts.
var withOff = []string{"off", "yes", "evidence-key", "anchor", "anchor-cmd"}

const tierSetHelp = `Set the bucket for a stream's sealed segments: s3://BUCKET/PREFIX or
file:///DIRECTORY. The command checks that the bucket supports conditional
writes, which Ledger requires. If the stream already has that bucket, only the
settings that you name change.

Every 5 seconds, a server also uploads the new records that are not yet sealed.
--tail-every changes that interval, and 0 turns those uploads off.

--compress applies to segments that are uploaded from now on. Releases without
this flag then refuse the bucket, so upgrade all its readers first.

With --keep-days, the command says how many records would expire. Raising the
value, or setting it to 0, brings back the expired records that the bucket or
this disk still has, unless tier expire --keep-days has erased them.

--off disables tiering and leaves the objects in the bucket. A change that makes
records unreadable prints a warning, and asks for confirmation on a terminal.

The command refuses a bucket that has lost its contents, such as the mount point
of a share that is not mounted. --yes starts a new archive there.`

func newTierSet(a *app) *cobra.Command {
	var f bucketFlags
	var s tier.Settings
	var cmd *cobra.Command
	off, yes, tail := false, false, time.Duration(0)
	cmd = a.verb(&cobra.Command{
		Use:   "set DIR URL [flags]",
		Short: "Set or remove a stream's bucket",
		Long:  tierSetHelp,
		Example: `  ledgerctl tier set data/fills s3://archive/venue --region eu-central-1
  ledgerctl tier set data/fills file:///mnt/archive --keep-days 2555`,
		Args: func(cmd *cobra.Command, args []string) error {
			others := false
			cmd.Flags().Visit(func(f *pflag.Flag) {
				others = others || !slices.Contains(withOff, f.Name) && cmd.InheritedFlags().Lookup(f.Name) == nil
			})
			if off && others {
				return usagef("--off cannot be combined with other flags")
			}
			if off && len(args) == 1 || !off && len(args) == 2 {
				a.stream = args[0]
				return nil
			}
			return usagef("want a stream's directory and a URL, or --off")
		},
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		if !off {
			s.URL, s.Endpoint, s.Region, s.PathStyle = args[1], f.o.Endpoint, f.o.Region, f.o.PathStyle
			if tail%time.Second != 0 || tail < 0 {
				return usagef("--tail-every must be a whole number of seconds")
			}
			s.TailSeconds, s.NoTails = int(tail/time.Second), tail == 0
			s = keepUnnamed(args[0], s, cmd.Flags().Changed)
			if err := checkSettings(s); err != nil {
				return err
			}
		}
		return a.setTier(ctx, args[0], s, yes)
	})
	f.add(cmd)
	cmd.Flags().StringVar(&s.SSE, "sse", "", "server-side encryption: AES256 or aws:kms:KEY-ID (the bucket's default)")
	cmd.Flags().StringVar(&s.LockMode, "lock", "", "Object Lock mode: governance or compliance; needs --lock-days")
	cmd.Flags().IntVar(&s.LockDays, "lock-days", 0, "Object Lock retention period in days")
	cmd.Flags().BoolVar(&s.LegalHold, "legal-hold", false, "put a legal hold on objects")
	cmd.Flags().IntVar(&s.KeepDays, "keep-days", 0, "expire records in the bucket after this many days (never)")
	cmd.Flags().Int64Var(&s.Bandwidth, "bandwidth", 0, "upload limit in bytes per second (unlimited)")
	cmd.Flags().DurationVar(&tail, "tail-every", 5*time.Second,
		"also upload unsealed records at this interval: at least 5s, or 0 for never")
	cmd.Flag("tail-every").Value = longUnitsValue{cmd.Flag("tail-every").Value}
	cmd.Flags().BoolVar(&s.Compress, "compress", false, "compress the columns of new uploads with zstd")
	cmd.Flags().BoolVar(&off, "off", false, "disable tiering for the stream")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

// checkSettings reports wrong settings as a usage error.
func checkSettings(s tier.Settings) error {
	_, err := bucket.Open(s.URL, s.Options)
	if err == nil {
		err = s.Validate()
	}
	if errors.Is(err, bucket.ErrSettings) {
		return &usageError{err}
	}
	return err
}

func newTierStatus(a *app) *cobra.Command {
	l := &listFlags{}
	cmd := a.streamVerb(&cobra.Command{
		Use:   "status DIR [flags]",
		Short: "Show the state of a stream's bucket",
		Long: `Show the state of a stream's bucket.

  first_seq, end_seq  the bucket has the records [first_seq, end_seq)
  recovery_seq        a restore recovers the records below it, including
                      unsealed ones uploaded by --tail-every
  behind              durable records that are in no uploaded segment
  root                number of the newest manifest, which lists the segments
  owner               "here", or "another copy" if this copy is fenced
  dying               objects pending deletion

Missing and hidden objects are reported as by tier verify, with exit code 3.`,
		Example: "  ledgerctl tier status data/fills --format json",
	}, func(ctx context.Context, args []string) error {
		var w listing.Writer
		err := eachTier(args[0], tier.Options{}, func(t tierTarget) error {
			st, err := t.Status(ctx)
			if err != nil {
				return err
			}
			if w == nil {
				w = a.listing(l, tierStatusColumns(t.label != ""))
			}
			owner := "here"
			if st.Fenced {
				owner = "another copy"
			}
			var row listing.Row
			if t.label != "" {
				row.Int(int64(t.index))
			}
			row.Text(t.settings.URL)
			for _, n := range []uint64{uint64(st.First), uint64(st.End), uint64(st.Recovery), st.Behind, uint64(st.Segments)} {
				row.Uint(n)
			}
			row.Int(st.Bytes)
			row.Uint(st.Root)
			row.Text(owner)
			row.Uint(uint64(st.Dying))
			a.warnHeld(t, st.Held)
			return errors.Join(w.Write(&row), a.auditTier(ctx, t, true))
		})
		if w != nil {
			err = errors.Join(err, w.Close())
		}
		return err
	})
	l.addFormat(cmd)
	return cmd
}

func tierStatusColumns(partitioned bool) []listing.Column {
	columns := []listing.Column{{Name: "partition", Kind: listing.Number}, {Name: "url"},
		{Name: "first_seq", Kind: listing.Exact}, {Name: "end_seq", Kind: listing.Exact},
		{Name: "recovery_seq", Kind: listing.Exact}, {Name: "behind", Kind: listing.Number},
		{Name: "segments", Kind: listing.Number}, {Name: "bytes", Kind: listing.Number},
		{Name: "root", Kind: listing.Exact}, {Name: "owner"}, {Name: "dying", Kind: listing.Number}}
	if partitioned {
		return columns
	}
	return columns[1:]
}

func newTierUpload(a *app) *cobra.Command {
	return a.streamVerb(&cobra.Command{
		Use:   "upload DIR",
		Short: "Upload new records",
		Long: `Upload the sealed segments that are not in the bucket yet, and then the unsealed
records, unless the tier has --tail-every 0. The writer can keep running, and an
interrupted upload keeps its progress.`,
		Example: "  ledgerctl tier upload data/fills",
	}, func(ctx context.Context, args []string) error {
		var bar *progress
		watch := tier.Options{OnProgress: func(n int64) { bar.add(n) }}
		return eachTier(args[0], watch, func(t tierTarget) error {
			var stats stream.Stats
			if err := readTierDir(t.dir, nil, func(r *stream.Reader) (err error) {
				stats, err = r.Stats()
				return err
			}); err != nil {
				return err
			}
			bar = a.progress("bytes", stats.Bytes, true)
			r, err := a.uploadTier(ctx, t)
			if err == nil && t.settings.TailSeconds > 0 && !isReplica(t.dir) { // a cluster's leader ships the tail
				r.End, err = t.ShipTail(ctx)
			}
			bar.end()
			if r.Segments > 0 || err == nil {
				a.note(t.label+"uploaded %s, %s; the bucket has the records below %d",
					plural(uint64(r.Segments), "segment"),
					units.FormatSize(r.Bytes), r.End)
			}
			a.noteReinstated(t, r.Reinstated)
			if errors.Is(err, stream.ErrNoSigner) {
				return &hintedError{err, "repeat ledgerctl tier set with --evidence-key"}
			}
			return err
		})
	})
}

func newTierAdopt(a *app) *cobra.Command {
	yes := false
	cmd := a.streamVerb(&cobra.Command{
		Use:   "adopt DIR [flags]",
		Short: "Make this copy of a stream the bucket's owner",
		Long: `Make this copy of a stream the only one that writes to the bucket. Run this
after you restore, copy or move a stream. The previous owner is fenced: it can
no longer upload or drop segments.

If a test copy has uploaded to the bucket by mistake, first read "A test copy"
in docs/reference/tier.md.`,
		Example: "  ledgerctl tier adopt data/fills --yes",
	}, func(ctx context.Context, args []string) error {
		a.previewAdoption(ctx, args[0])
		if !yes && !a.ask("fence every other copy of %s?", args[0]) {
			return errDeclined
		}
		return a.adoptBucket(ctx, args[0])
	})
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

// bucketLog returns a logger that prints the warnings of package tier, even with --quiet.
func (a *app) bucketLog() *slog.Logger { return slog.New(&bucketWarnings{a: a}) }

// retryLog is bucketLog for a command that reports damage itself.
func (a *app) retryLog() *slog.Logger { return slog.New(&bucketWarnings{a: a, only: "retrying"}) }

// bucketWarnings is a slog.Handler that prints each record as one warning.
type bucketWarnings struct {
	a    *app
	only string // the message to print; "" is all

	mu sync.Mutex
}

func (*bucketWarnings) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelWarn }
func (h *bucketWarnings) WithAttrs([]slog.Attr) slog.Handler         { return h }
func (h *bucketWarnings) WithGroup(string) slog.Handler              { return h }

func (h *bucketWarnings) Handle(_ context.Context, r slog.Record) error {
	if h.only != "" && r.Message != h.only {
		return nil
	}
	text := r.Message
	for attr := range r.Attrs {
		if err, ok := attr.Value.Any().(error); ok {
			text += ": " + oneLine(err)
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.a.warnTier("%s", printable(text))
	return nil
}
