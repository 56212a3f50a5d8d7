package cluster

// The floor of a bucket moves in the log before it moves in the bucket. So a deposed leader cannot expire records
// under outdated settings, and the next leader finishes what it began.

import (
	"context"
	"fmt"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/stream"
)

// bySettings, in place of a number of days, expires by the bucket's settings. Raising those takes the expiry back.
const bySettings = 0

// expire erases from the bucket the oldest segments whose records are all older than r.KeepDays. Raising the
// stream's setting does not bring them back. Errors: those of upload.
func (t *tiering) expire(ctx context.Context, name string, r TierRequest) (TierReport, error) {
	days := r.KeepDays
	if r.BySettings {
		days = bySettings
	} else if days <= 0 {
		return TierReport{}, fmt.Errorf("%w: %d days to keep", stream.ErrOption, days)
	}
	return t.each(ctx, name, func(j *tierJob) (TierReport, error) {
		j.principal = r.Principal
		return j.expire(ctx, days)
	})
}

// expire erases the records that are older than so many days, or applies the settings.
//
// floor is the sequence number below which segments leave the bucket, or 0 if none does. The bucket's floor never
// passes the one in the log. A crash between the two leaves records in the bucket that the log has expired, and the
// next expiry by the settings removes them.
func (j *tierJob) expire(ctx context.Context, days int) (none TierReport, _ error) {
	unlock, err := j.bucket.floorTurn.lock(ctx)
	if err != nil {
		return none, err
	}
	defer unlock()
	// First, what is too old now.
	floor, err := j.bucket.Expirable(ctx, j.target(), days)
	if err != nil {
		return none, err
	}
	var back stream.Range
	if days == bySettings {
		if back, err = j.reinstateLocked(ctx); err != nil {
			return none, err
		}
	}
	// Records have come back, so the oldest segment is now one that the settings keep. An archive has no holes, so
	// nothing after that segment can expire either.
	if back.From < back.To {
		floor = 0
	}
	a := audit{principal: j.principal}
	if floor > 0 {
		if err := j.carryState(ctx, floor); err != nil {
			return none, err
		}
		describe := func(k *keeper) (stream.Action, error) { return k.expiry(ctx, floor) }
		if err := j.moveFloor(ctx, &a, describe, state.Progress{Below: floor}); err != nil {
			return none, a.end(err)
		}
	}
	// The log may have a higher floor, from an expiry that was interrupted. An expiry by the settings finishes that.
	// A manual erasure cannot be undone, so it must not inherit a bound that its caller has not asked for.
	if days == bySettings {
		floor = max(floor, j.loggedFloor())
	}
	r, err := j.bucket.Expire(ctx, j.target(), days, floor)
	r.Reinstated = back
	if err == nil {
		j.bucket.update(func(s *stream.TierStats) { s.Expired += uint64(r.Expired.To - r.Expired.From) })
	}
	return r, a.end(err)
}

// loggedFloor returns the floor in the log, or 0 if the job's settings have been replaced: their floor ends with them.
func (j *tierJob) loggedFloor() uint64 {
	if now := j.current(); now != nil {
		return now.tier.Floor
	}
	return 0
}

// reinstate brings back the expired records that the settings keep, and returns them.
func (j *tierJob) reinstate(ctx context.Context) (none stream.Range, _ error) {
	unlock, err := j.bucket.floorTurn.lock(ctx)
	if err != nil {
		return none, err
	}
	defer unlock()
	return j.reinstateLocked(ctx)
}

func (j *tierJob) reinstateLocked(ctx context.Context) (none stream.Range, _ error) {
	kept, err := j.bucket.Reinstatable(ctx, j.target())
	if err != nil || kept.From == kept.To {
		return none, err
	}
	err = j.owner.node.requireLevel(ctx, state.LevelReinstated, "expiries that are taken back")
	if err != nil {
		return none, fmt.Errorf("the expired records [%d, %d) of %s wait in the bucket: %w", kept.From, kept.To,
			j.l.name, err)
	}
	a := audit{principal: j.principal}
	describe := func(*keeper) (stream.Action, error) { return tierapi.Reinstatement(kept), nil }
	if err := j.moveFloor(ctx, &a, describe, state.Progress{Below: uint64(kept.From), Back: true}); err != nil {
		return none, a.end(err)
	}
	back, err := j.bucket.Reinstate(ctx, j.target(), uint64(kept.From))
	j.bucket.update(func(s *stream.TierStats) { s.Reinstated += uint64(back.To - back.From) })
	if err == nil && back != kept { // the bucket has logged why, and the signer must not say that all are back
		_ = a.end(stream.ErrCorrupt)
		return back, nil
	}
	return back, a.end(err)
}

// moveFloor signs the intent, if the stream has tamper evidence, and logs the new floor.
func (j *tierJob) moveFloor(ctx context.Context, a *audit, describe func(*keeper) (stream.Action, error),
	p state.Progress) error {
	if err := a.begin(ctx, j.e, j.l, describe); err != nil {
		return err
	}
	if len(a.done) > 0 { // the bucket must have the evidence that explains the change
		if _, err := j.upload(ctx); err != nil {
			return err
		}
	}
	return j.propose(ctx, *a, command.Expire, p)
}
