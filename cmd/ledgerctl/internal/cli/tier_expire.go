package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/access"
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
		now, segments := time.Now(), 0
		err := eachTier(args[0], tier.Options{}, func(t tierTarget) error {
			r, err := a.expireTier(ctx, t, now, days, true)
			if segments += r.Segments; err == nil && o.DryRun {
				a.note(t.label+"would drop %s; the bucket would keep the records from %d on",
					plural(uint64(r.Segments), "segment"), r.First)
				a.warnHeld(t, r.Held)
			}
			return err
		})
		if err != nil || o.DryRun {
			return err
		}
		if segments > 0 && !yes && !a.ask("drop %s from the bucket permanently?", plural(uint64(segments), "segment")) {
			return errDeclined
		}
		return eachTier(args[0], tier.Options{Evidence: a.evidenceOptions()}, func(t tierTarget) error {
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
			Locked: r.Locked, Reinstated: r.Reinstated, Held: r.Held}, err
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

// previewExpiry says how many records the settings next would expire, if they change the days to keep. It reports
// whether there are any.
func (a *app) previewExpiry(ctx context.Context, dirs []string, next tier.Settings) (expires bool) {
	if next.LockDays > next.KeepDays && next.KeepDays > 0 {
		a.warnTier("locks last %d days, so they will hold back the deletion of records after %d", next.LockDays,
			next.KeepDays)
	}
	var records uint64
	changed := false
	for _, dir := range dirs {
		info, err := stream.ReadInfo(dir)
		old, _ := tier.SettingsOf(info) // without valid ones, nothing expires
		if err != nil || next.KeepDays == 0 || next.KeepDays == old.KeepDays {
			continue
		}
		n, err := recordsBefore(ctx, dir, next.Cutoff(time.Now(), info.Schema.Unit()))
		if err != nil { // a bucket that is gone must remain replaceable
			a.warnTier("cannot count the records that --keep-days %d would expire: %s", next.KeepDays,
				printable(oneLine(err)))
			return true
		}
		records += n
		changed = true
	}
	switch {
	case records > 0:
		a.warnTier("--keep-days %d would expire %s now", next.KeepDays, plural(records, "record"))
	case changed:
		a.note("--keep-days %d would expire no records now", next.KeepDays)
	}
	return records > 0
}

// previewAdoption says how many records a copy's own setting would expire, because an adoption puts that in force.
func (a *app) previewAdoption(ctx context.Context, location string) {
	// The adoption reports what is wrong with the stream or the bucket.
	_ = eachTier(location, tier.Options{}, func(t tierTarget) error {
		info, err := stream.ReadInfo(t.dir)
		if err != nil || t.settings.KeepDays == 0 {
			return err
		}
		records, err := recordsBefore(ctx, t.dir, t.settings.Cutoff(time.Now(), info.Schema.Unit()))
		if err == nil && records > 0 {
			a.warnTier("%sthis copy has --keep-days %d, which would expire %s now", t.label, t.settings.KeepDays,
				plural(records, "record"))
		}
		return err
	})
}

// recordsBefore counts the records of the oldest sealed segments, on the disk or in the bucket, that an expiry with
// this cutoff would take.
func recordsBefore(ctx context.Context, dir string, cutoff int64) (records uint64, err error) {
	remote := tier.NewRemote(ctx, dir, tier.Options{Patience: -1})
	err = readTierDir(dir, remote, func(r *stream.Reader) error {
		snap, err := r.Snapshot()
		if err != nil {
			return err
		}
		defer func() { _ = snap.Close() }() // it was only read
		for p, err := range stream.Internal(access.Key{}).Outline(snap, snap.First(), snap.End()) {
			if errors.Is(err, stream.ErrDropped) {
				continue
			}
			if h, sealed := p.Header(); err != nil || !sealed || h.MaxTime >= cutoff {
				return err
			}
			records += uint64(p.Len())
		}
		return nil
	})
	return records, errors.Join(err, remote.Close())
}

// applyKeepDays follows tier set. It brings back the expired records that the new setting keeps, without waiting for a
// server, and says if the setting is not in force.
func (a *app) applyKeepDays(ctx context.Context, location string) error {
	return eachTier(location, tier.Options{Evidence: a.evidenceOptions()}, func(t tierTarget) error {
		status, err := t.Status(ctx)
		if err != nil || status.Fenced { // the settings are stored, and the next upload reports the rest
			return nil
		}
		if status.Reinstatable > 0 {
			r, err := a.uploadTier(ctx, t)
			if errors.Is(err, stream.ErrNoSigner) { // the key of a running writer has signed the change
				a.note("%sthe writer that has the signing key brings back the expired records", t.label)
				return nil
			}
			if err != nil {
				return fmt.Errorf("the settings are stored, but the expired records that they keep are not back: %w", err)
			}
			a.noteReinstated(t, r.Reinstated)
			status, _ = t.Status(ctx) // it only adds a warning
		}
		a.warnHeld(t, status.Held)
		return nil
	})
}
