package cli

import (
	"cmp"
	"context"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// isReplica reports whether dir has a cluster's stream. Only the leader writes to its bucket.
func isReplica(dir string) bool {
	info, err := stream.ReadInfo(dir)
	return err == nil && info.Durability == stream.Replicated
}

func (t tierTarget) upload(ctx context.Context) (tier.UploadReport, error) {
	if !isReplica(t.dir) {
		return t.Upload(ctx)
	}
	r, err := cluster.RequestTier(ctx, t.dir, cluster.TierRequest{Action: cluster.UploadTier})
	return tier.UploadReport{Segments: r.Segments, Bytes: r.Bytes, End: stream.Seq(r.End)}, err
}

func (t tierTarget) adopt(ctx context.Context) error {
	if !isReplica(t.dir) {
		return t.Adopt(ctx)
	}
	_, err := cluster.RequestTier(ctx, t.dir, cluster.TierRequest{Action: cluster.AdoptTier})
	return err
}

func (t tierTarget) repair(ctx context.Context, dry bool) (tier.RepairReport, error) {
	if dry || !isReplica(t.dir) {
		return t.Repair(ctx, dry)
	}
	r, err := cluster.RequestTier(ctx, t.dir, cluster.TierRequest{Action: cluster.RepairTier})
	return tier.RepairReport{Root: r.Root, Relisted: r.Relisted, Uploaded: r.Uploaded}, err
}

// refuseReplicaKey refuses a key for a cluster's stream, whose leader signs with its own.
func (a *app) refuseReplicaKey(dir string) error {
	if a.signing.given && isReplica(dir) {
		return usagef("--evidence-key does not apply: %s is replicated, and the leader signs with its own key", dir)
	}
	return nil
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

// expire expires records older than days, or than the stream's setting if days is 0.
func (t tierTarget) expire(ctx context.Context, now time.Time, days int, dry bool) (tier.ExpireReport, error) {
	s := t.settings
	if s.KeepDays = cmp.Or(days, s.KeepDays); s.KeepDays <= 0 {
		return tier.ExpireReport{}, usagef("--keep-days is required: the stream has no expiry setting")
	}
	if isReplica(t.dir) && !dry {
		r, err := cluster.RequestTier(ctx, t.dir, cluster.TierRequest{Action: cluster.ExpireTier, KeepDays: s.KeepDays})
		return tier.ExpireReport{Segments: r.Segments, First: stream.Seq(r.First), Deleted: r.Deleted,
			Locked: r.Locked}, err
	}
	info, err := stream.ReadInfo(t.dir)
	if err != nil {
		return tier.ExpireReport{}, err
	}
	return t.Expire(ctx, tier.ExpireOptions{Before: s.Cutoff(now, info.Schema.Unit()), DryRun: dry})
}
