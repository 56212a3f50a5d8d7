package cli

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/host/tiering"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

func newTierExpire(a *app) *cobra.Command {
	var o tier.ExpireOptions
	days, yes := 0, false
	cmd := a.streamVerb(&cobra.Command{
		Use:   "expire DIR [--keep-days N] [flags]",
		Short: "Drop old segments from the bucket",
		Long: `Drop the oldest segments from the bucket if all their records are older than
--keep-days, by ts. They leave the manifest immediately. To protect running
readers, the objects are deleted by a later expiry, after at least a day. Locked
objects are kept until their lock ends.

With --keep-days, the records are erased for good. Without it, the command
applies the value from tier set, as a server does each day, and raising that
value brings them back.`,
		Example: "  ledgerctl tier expire data/fills --keep-days 2555 --dry-run",
	}, func(ctx context.Context, args []string) error {
		if days < 0 {
			return usagef("--keep-days cannot be negative")
		}
		if err := a.checkExpiryKey(args[0]); err != nil {
			return err
		}
		now := time.Now()
		if err := a.confirmExpiry(ctx, args[0], now, days, o.DryRun, yes); err != nil || o.DryRun {
			return err
		}
		options := tier.Options{Evidence: a.evidenceOptions(), Carrier: tiering.Carrier()}
		return eachTier(args[0], options, func(t tierTarget) error {
			r, err := a.expireTier(ctx, t, now, days, false)
			if errors.Is(err, stream.ErrNoSigner) && !isReplica(t.dir) {
				return &hintedError{err, "pass --evidence-key"}
			}
			if err != nil {
				return err
			}
			a.noteReinstated(t, r.Reinstated)
			a.warnHeld(t, r.Held)
			a.note(t.label+"dropped %s, deleted %s; the bucket keeps the records from %d on",
				plural(uint64(r.Segments), "segment"), plural(uint64(r.Deleted), "object"), r.First)
			if r.Erased > 0 {
				a.note("%serased %s that had expired before", t.label, plural(r.Erased, "record"))
			}
			if r.Locked > 0 {
				a.note(t.label+"kept %s under a lock; an expiry deletes locked objects when the lock ends",
					plural(uint64(r.Locked), "object"))
			}
			return nil
		})
	})
	a.addSigning(cmd)
	cmd.Flags().IntVar(&days, "keep-days", 0, "days of records to keep (the value from tier set)")
	cmd.Flags().BoolVarP(&o.DryRun, "dry-run", "n", false, "only print what would be dropped")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

// An expiryPlan is what the dry runs of one or all partitions would take.
type expiryPlan struct {
	segments                   int
	records, erased, pastGrace uint64
}

func (p *expiryPlan) add(r tier.ExpireReport) {
	p.segments += r.Segments
	p.records += uint64(r.Expired.To - r.Expired.From)
	p.erased += r.Erased
	p.pastGrace += r.PastGrace
}

// String is the text of both the preview and the question.
func (p expiryPlan) String() string {
	var steps []string
	if p.segments > 0 || p.erased+p.pastGrace == 0 {
		steps = append(steps, "drop "+plural(uint64(p.segments), "segment"))
	}
	if p.erased > 0 {
		steps = append(steps, "erase "+plural(p.erased, "expired record")+" that could still be brought back")
	}
	if p.pastGrace > 0 {
		steps = append(steps, "delete the objects of "+plural(p.pastGrace, "expired record"))
	}
	return strings.Join(steps, ", and ")
}

// confirmExpiry prints the plan, or asks about it. An answer may take long, so it asks again if the plan has changed.
// The deletion of objects whose grace is over was part of an earlier expiry, and needs no second confirmation.
func (a *app) confirmExpiry(ctx context.Context, location string, now time.Time, days int, dryRun, yes bool) error {
	var confirmed expiryPlan
	for {
		var all expiryPlan
		err := eachTier(location, tier.Options{}, func(t tierTarget) error {
			r, err := a.expireTier(ctx, t, now, days, true)
			if err != nil {
				return err
			}
			all.add(r)
			if r.Unread != "" && confirmed == (expiryPlan{}) {
				a.warnTier("%s%s, but a hold does not keep records in the bucket", t.label, r.Unread)
			}
			if dryRun {
				a.noteExpiryPlan(t, r)
			}
			return nil
		})
		if err != nil || dryRun || yes || all == confirmed || all.records+all.erased == 0 {
			return err
		}
		question := "%s?"
		if days > 0 {
			question = "permanently %s?"
		}
		if !a.ask(question, all) {
			return errDeclined
		}
		confirmed = all
	}
}

func (a *app) noteExpiryPlan(t tierTarget, r tier.ExpireReport) {
	var plan expiryPlan
	plan.add(r)
	if back := r.Reinstated; back.From < back.To {
		a.note("%swould bring back %s that had expired", t.label, plural(uint64(back.To-back.From), "record"))
	}
	a.note("%swould %s; the bucket would keep the records from %d on", t.label, plan, r.First)
	a.warnHeld(t, r.Held)
}

// checkExpiryKey refuses a key that an expiry would not use.
func (a *app) checkExpiryKey(location string) error {
	if !a.signing.given {
		return nil
	}
	dirs, err := a.signedDirs(location)
	if err != nil {
		return err
	}
	return a.refuseReplicaKey(dirs[0])
}

// expireTier erases the records older than days, or applies the stream's setting if days is 0.
func (a *app) expireTier(ctx context.Context, t tierTarget, now time.Time, days int,
	dry bool) (tier.ExpireReport, error) {
	s, bySettings := t.settings, days == 0
	if s.KeepDays = cmp.Or(days, s.KeepDays); s.KeepDays <= 0 {
		return tier.ExpireReport{}, usagef("--keep-days is required: the stream has no expiry setting")
	}
	if isReplica(t.dir) && !dry {
		r, err := a.askLeader(ctx, t,
			cluster.TierRequest{Action: cluster.ExpireTier, KeepDays: s.KeepDays, BySettings: bySettings})
		return tier.ExpireReport{Segments: r.Segments, First: stream.Seq(r.First), Deleted: r.Deleted,
			Locked: r.Locked, Reinstated: r.Reinstated, Held: r.Held, Erased: r.Erased}, err
	}
	info, err := stream.ReadInfo(t.dir)
	if err != nil {
		return tier.ExpireReport{}, err
	}
	o := tier.ExpireOptions{BySettings: bySettings, DryRun: dry}
	if !bySettings {
		o.Before = s.Cutoff(now, info.Schema.Unit())
	}
	return t.Expire(ctx, o)
}

// noteReinstated reports the expired records that have come back, if there are any.
func (a *app) noteReinstated(t tierTarget, back stream.Range) {
	if back.From < back.To {
		a.note("%sbrought back %s that had expired, %s", t.label, plural(uint64(back.To-back.From), "record"),
			seqRange(uint64(back.From), uint64(back.To)))
	}
}

// warnHeld reports what holds back an expiry, if anything does.
func (a *app) warnHeld(t tierTarget, held string) {
	if held != "" {
		a.warnTier("%sthe expiry is held back: %s", t.label, held)
	}
}
