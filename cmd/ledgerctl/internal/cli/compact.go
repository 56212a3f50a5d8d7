package cli

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// compactFlags are the flags of create that choose compaction by key.
type compactFlags struct {
	key, tombstone string
	lifetime       *flagValue[time.Duration]
}

func (f *compactFlags) add(cmd *cobra.Command) {
	f.lifetime = ageFlag()
	flags := cmd.Flags()
	flags.StringVar(&f.key, "compact-by", "", "keep only the newest record per value of these `fields`")
	flags.StringVar(&f.tombstone, "tombstone", "", "`filter` for records that delete their key, as in 'qty == 0'")
	flags.Var(f.lifetime, "tombstone-lifetime", "how long compaction keeps a tombstone (24h)")
}

func (f *compactFlags) value() (stream.Compaction, error) {
	tombstone := singleEquals.ReplaceAllString(f.tombstone, "$1==$2") // it is stored, and every release must read it
	c := stream.Compaction{Key: f.key, Tombstone: tombstone, TombstoneLifetime: f.lifetime.v}
	switch {
	case c.Key == "" && (c.Tombstone != "" || f.lifetime.set()):
		return c, usagef("--tombstone and --tombstone-lifetime need --compact-by")
	case f.lifetime.set() && c.TombstoneLifetime <= 0:
		return c, usagef("--tombstone-lifetime must be more than 0")
	}
	return c, nil
}

// compactionText describes the settings, and is empty without compaction.
func compactionText(c stream.Compaction) string {
	if c.IsZero() {
		return ""
	}
	if c.Key == metafile.KeyLost {
		return "until a repair lost the settings"
	}
	text := "by " + c.Key
	if c.Tombstone != "" {
		text += ", tombstones (" + c.Tombstone + ") kept for " + units.FormatDuration(c.TombstoneLifetime)
	}
	return text
}

func newCompact(a *app) *cobra.Command {
	return a.streamVerb(&cobra.Command{
		Use:   "compact DIR",
		Short: "Keep only the newest record of each key",
		Long: `Compact a stream that was created with --compact-by. The newest record of each
key keeps its sequence number. Older records of the key and expired tombstones
are removed. A running writer also does this in the background.

The active segment, the newest sealed segment and the records that a consumer's
--hold protects are left as they are. Appends and reads continue meanwhile.`,
		Example: `  ledgerctl create data/open --shape order --compact-by order --tombstone qty==0
  ledgerctl compact data/open`,
	}, func(ctx context.Context, args []string) error {
		return a.eachPart(ctx, args[0], func(part *store.Stream, location string) error {
			reports, err := part.Compact(ctx)
			if err == nil {
				a.noteCompacted(location, reports[0])
			}
			return err
		})
	})
}

func (a *app) noteCompacted(location string, r stream.CompactReport) {
	if r.Passes == 0 {
		a.note("nothing to compact in %s: the active and the newest sealed segment always stay", location)
	} else {
		a.note("compacted %s below %d: removed %s, kept %d (%s)", location, r.Base.Horizon,
			units.Plural(r.Removed, "record"), r.Base.Records, units.FormatSize(r.Base.Bytes))
	}
	if r.HeldBy != "" {
		a.note("consumer %s holds later segments of %s", r.HeldBy, location)
	}
}

// noteCompaction adds what the columns of stat do not show.
func (a *app) noteCompaction(d store.Description) {
	if base := d.Stats.Base; !d.Config.Compaction.IsZero() {
		a.note("compacted %s; the base file has %s below %d", compactionText(d.Config.Compaction),
			units.Plural(base.Records, "record"), base.Horizon)
	}
}

var singleEquals = lazyregexp.New(`([\w ])=([^=])`)
