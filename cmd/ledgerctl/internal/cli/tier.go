package cli

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/ledger/internal/listing"
	"example.com/ledger/internal/units"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

func newTier(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "tier VERB",
		Short: "Keep sealed segments in object storage",
		Long: `Keep the sealed segments of a stream in a bucket of an S3-compatible server, or
in a directory. Retention then drops from this disk only what the bucket has
for certain, and dump, query, candles and export read both as one stream.
Every command also accepts a set of partitions. For a cluster, give the stream's
directory on any running node.

ledgerctl serve does it in the background for streams that have a bucket.
Credentials come from the environment (AWS_ACCESS_KEY_ID,
AWS_SECRET_ACCESS_KEY), the file of the AWS tools, or the machine's role.`,
		Example: `  ledgerctl tier set data/fills s3://archive/venue --region eu-central-1
  ledgerctl tier upload data/fills
  ledgerctl tier status data/fills`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return usagef("unknown verb %q of tier", args[0])
			}
			return usagef("which verb of tier?")
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(*cobra.Command, []string) error { return nil },
	}
	cmd.AddCommand(newTierSet(a), newTierStatus(a), newTierUpload(a), newTierRestore(a), newTierVerify(a),
		newTierExpire(a), newTierHeal(a), newTierAdopt(a), newTierTables(a))
	return cmd
}

// bucketFlags say what a bucket's URL doesn't.
type bucketFlags struct{ o bucket.Options }

func (f *bucketFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.o.Endpoint, "endpoint", "", "https://HOST:PORT of a server that isn't Amazon's")
	cmd.Flags().StringVar(&f.o.Region, "region", "", "region of the bucket (asked of the server)")
	cmd.Flags().BoolVar(&f.o.PathStyle, "path-style", false, "name the bucket in the path, as MinIO and Ceph want it")
}

func newTierSet(a *app) *cobra.Command {
	var f bucketFlags
	var s tier.Settings
	off, yes, tail := false, false, time.Duration(0)
	cmd := a.verb(&cobra.Command{
		Use:   "set DIR URL [flags]",
		Short: "Choose the bucket of a stream",
		Long: `Choose where the sealed segments of a stream go: s3://BUCKET/PREFIX or
file:///DIRECTORY. The bucket is asked whether it refuses to replace objects:
without that nothing is safe in it. --off ends it; what was dropped here stays
in the bucket. A change that makes records unreadable prints a warning, and
asks first on a terminal.`,
		Example: `  ledgerctl tier set data/fills s3://archive/venue --region eu-central-1
  ledgerctl tier set data/fills file:///mnt/archive --keep-days 2555`,
		Args: func(cmd *cobra.Command, args []string) error {
			others := false
			cmd.Flags().Visit(func(f *pflag.Flag) {
				others = others || f.Name != "off" && f.Name != "yes" && cmd.InheritedFlags().Lookup(f.Name) == nil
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
				return usagef("--tail-every is in whole seconds")
			}
			s.TailSeconds = int(tail / time.Second)
			b, err := bucket.Open(s.URL, s.Options)
			if err == nil {
				err = s.Validate()
			}
			if errors.Is(err, bucket.ErrSettings) {
				return &usageError{err}
			}
			if err == nil {
				err = bucket.Probe(ctx, b)
			}
			if err != nil {
				return err
			}
		}
		return a.setTier(ctx, args[0], s, yes)
	})
	f.add(cmd)
	cmd.Flags().StringVar(&s.SSE, "sse", "", "encrypt on the server: AES256 or aws:kms:KEY-ID (the bucket's default)")
	cmd.Flags().StringVar(&s.LockMode, "lock", "", "lock objects: governance or compliance; needs --lock-days")
	cmd.Flags().IntVar(&s.LockDays, "lock-days", 0, "for how many days")
	cmd.Flags().BoolVar(&s.LegalHold, "legal-hold", false, "put a legal hold on objects")
	cmd.Flags().IntVar(&s.KeepDays, "keep-days", 0, "let records expire in the bucket after so many days (never)")
	cmd.Flags().Int64Var(&s.Bandwidth, "bandwidth", 0, "bytes a second that uploads may take (no bound)")
	cmd.Flags().DurationVar(&tail, "tail-every", 0, "upload the newest records, too, so often; at least 5s (never)")
	cmd.Flags().BoolVar(&off, "off", false, "the stream has no bucket any more")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "don't ask")
	return cmd
}

func newTierStatus(a *app) *cobra.Command {
	l := &listFlags{}
	cmd := a.verb(&cobra.Command{
		Use:   "status DIR [flags]",
		Short: "Show what a stream's bucket has",
		Long: `Show what a stream's bucket has, in a row.

  first_seq, end_seq  the bucket has the records from the one to below the other
  recovery_seq        a machine that is lost now leaves the records below: with
                      --tail-every those that aren't sealed yet, too
  behind              durable records that no sealed segment has there
  root                number of the newest root, which lists the segments
  owner               "here", or "another copy": nothing is uploaded then
  dying               objects that wait to be deleted

Missing and hidden objects are reported as by tier verify, with exit code 3.`,
		Example:           "  ledgerctl tier status data/fills --format json",
		Args:              a.oneStream,
		ValidArgsFunction: directories(true),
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
			row := factRow{}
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
			return errors.Join(w.Write(&row.Row), a.auditTier(ctx, t))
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
	return a.verb(&cobra.Command{
		Use:   "upload DIR",
		Short: "Upload sealed segments that the bucket doesn't have",
		Long: `Upload sealed segments that the bucket doesn't have, alongside a live writer.
What was stored counts, also if it is interrupted. What isn't sealed stays
here: see ledgerctl seal.`,
		Example:           "  ledgerctl tier upload data/fills",
		Args:              a.oneStream,
		ValidArgsFunction: directories(true),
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
			r, err := t.upload(ctx)
			bar.end()
			if r.Segments > 0 || err == nil {
				a.note(t.label+"uploaded %s, %s; the bucket has the records below %d",
					plural(uint64(r.Segments), "segment"),
					units.FormatSize(r.Bytes), r.End)
			}
			return err
		})
	})
}

func newTierExpire(a *app) *cobra.Command {
	var o tier.ExpireOptions
	days, yes := 0, false
	cmd := a.verb(&cobra.Command{
		Use:   "expire DIR --keep-days N [flags]",
		Short: "Drop old segments from the bucket",
		Long: `Drop from the bucket the oldest segments whose records are all older than so
many days, by their ts. They aren't listed any more at once; the objects are
deleted by an expiry a day later, as somebody may be reading them, and locked
ones when their lock ends.`,
		Example:           "  ledgerctl tier expire data/fills --keep-days 2555 --dry-run",
		Args:              a.oneStream,
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		now, segments := time.Now(), 0
		err := eachTier(args[0], tier.Options{}, func(t tierTarget) error {
			r, err := t.expire(ctx, now, days, true)
			if segments += r.Segments; err == nil && o.DryRun {
				a.note(t.label+"would drop %s; the bucket would keep the records from %d on",
					plural(uint64(r.Segments), "segment"), r.First)
			}
			return err
		})
		if err != nil || o.DryRun {
			return err
		}
		if segments > 0 && !yes && !a.ask("drop %s from the bucket for good?", plural(uint64(segments), "segment")) {
			return errDeclined
		}
		return eachTier(args[0], tier.Options{}, func(t tierTarget) error {
			r, err := t.expire(ctx, now, days, false)
			if err != nil {
				return err
			}
			a.note(t.label+"dropped %s, deleted %s; the bucket keeps the records from %d on",
				plural(uint64(r.Segments), "segment"), plural(uint64(r.Deleted), "object"), r.First)
			if r.Locked > 0 {
				a.note(t.label+"kept %s under a lock; an expiry deletes locked objects when the lock ends",
					plural(uint64(r.Locked), "object"))
			}
			return nil
		})
	})
	cmd.Flags().IntVar(&days, "keep-days", 0, "days of records that stay (the stream's own setting)")
	cmd.Flags().BoolVarP(&o.DryRun, "dry-run", "n", false, "only say what would go")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "don't ask")
	return cmd
}

func newTierAdopt(a *app) *cobra.Command {
	yes := false
	cmd := a.verb(&cobra.Command{
		Use:   "adopt DIR [flags]",
		Short: "Make this copy of a stream the bucket's owner",
		Long: `Make this copy of a stream the one that writes to the bucket: after a restore,
or where a backup goes on. The copy that did so before is fenced from then on:
it uploads and drops nothing.`,
		Example:           "  ledgerctl tier adopt data/fills --yes",
		Args:              a.oneStream,
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		if !yes && !a.ask("fence every other copy of %s?", args[0]) {
			return errDeclined
		}
		return eachTier(args[0], tier.Options{}, func(t tierTarget) error {
			if err := t.adopt(ctx); err != nil {
				return err
			}
			a.note("%s owns its bucket now", t.dir)
			return nil
		})
	})
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "don't ask")
	return cmd
}
