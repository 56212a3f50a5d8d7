package cli

// This file has what tier set, tier adopt and tier restore say and do about --keep-days.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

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
			a.warnTier("%sthis copy has --keep-days %d, which would expire %s now; to keep them, raise it with "+
				"ledgerctl tier set %s before tier adopt", t.label, t.settings.KeepDays, plural(records, "record"), location)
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
		for p, err := range snap.Outline(snap.First(), snap.End()) {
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

// raises reports whether a change of --keep-days keeps records for longer.
func raises(old, next int) bool { return old != 0 && (next == 0 || next > old) }

// recordKeepDays stores a changed setting in the bucket, where other copies of the directory find it.
func (a *app) recordKeepDays(ctx context.Context, t tierTarget, status tier.Status, raised bool) error {
	switch {
	case status.Root == 0 && raised:
		return errors.New("nothing has been uploaded so far; run ledgerctl tier upload")
	case status.Held != "" && !raises(status.KeepDays, t.settings.KeepDays):
		return nil // it may be a test system, whose files must not replace those of production
	case status.Root == 0, status.KeepDays == t.settings.KeepDays:
		return nil
	case status.Fenced:
		return fmt.Errorf("%w; if this copy continues, run ledgerctl tier adopt", tier.ErrFenced)
	case isReplica(t.dir):
		r, err := a.uploadTier(ctx, t)
		a.noteReinstated(t, r.Reinstated)
		return err
	}
	return t.UploadSettings(ctx)
}

// applyKeepDays follows tier set. It records the new setting and brings back the expired records that it keeps, without
// waiting for a server, and says if the setting is not in force.
func (a *app) applyKeepDays(ctx context.Context, location string, raised bool) error {
	return eachTier(location, tier.Options{Evidence: a.evidenceOptions()}, func(t tierTarget) error {
		status, err := t.Status(ctx)
		if err == nil {
			err = a.recordKeepDays(ctx, t, status, raised)
		}
		if err != nil {
			a.warnTier("%sthe settings are stored, but --keep-days has not reached the bucket, so other copies still "+
				"expire by the earlier value: %s", t.label, printable(oneLine(err)))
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
