package cli

import (
	"context"
	"errors"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// isReplica reports whether dir has a cluster's stream. Only the leader writes to its bucket.
func isReplica(dir string) bool {
	info, err := stream.ReadInfo(dir)
	return err == nil && info.Durability == stream.Replicated
}

// awaitedAtNode reports whether dir is a place in a node's directory that has no stream or set so far.
func awaitedAtNode(dir string) bool {
	if _, ok := streamdir.NodeRoot(disk.OS(), dir); !ok || connect.IsRemote(dir) || isPartitions(dir) {
		return false
	}
	_, err := stream.ReadInfo(dir)
	return errors.Is(err, stream.ErrNotFound)
}

// adoptBucket adopts the bucket of a stream or set. For a cluster the leader does that, so a node that is catching
// up need not have the stream, all its partitions or its settings yet.
func (a *app) adoptBucket(ctx context.Context, location string) error {
	dirs, err := tierDirs(location)
	if err != nil {
		return err
	}
	if !awaitedAtNode(dirs[0]) && !isReplica(dirs[0]) {
		return eachTier(location, tier.Options{}, func(t tierTarget) error {
			if err := t.Adopt(ctx); err != nil {
				return err
			}
			a.note("%s owns its bucket now", t.dir)
			return nil
		})
	}
	stop := a.waiting("the leader to adopt the bucket, and for this node to catch up")
	_, err = cluster.RequestTier(ctx, location, cluster.TierRequest{Action: cluster.AdoptTier})
	stop()
	if errors.Is(err, stream.ErrNotFound) {
		return &hintedError{err, "the cluster has no such stream; list them with ledgerctl ls"}
	}
	if err != nil {
		return err
	}
	for _, dir := range dirs {
		a.note("%s owns its bucket now", dir)
	}
	return nil
}

// askLeader sends a request whose report will be printed, and warns if that may be incomplete.
func (a *app) askLeader(ctx context.Context, t tierTarget, request cluster.TierRequest) (cluster.TierReport, error) {
	r, err := cluster.RequestTier(ctx, t.dir, request)
	if r.Repeated {
		a.warnTier("%sthe leader changed or did not respond, so the request was repeated; "+
			"the result omits what an earlier attempt did", t.label)
	}
	return r, err
}

func (a *app) uploadTier(ctx context.Context, t tierTarget) (tier.UploadReport, error) {
	if !isReplica(t.dir) {
		return t.Upload(ctx)
	}
	r, err := a.askLeader(ctx, t, cluster.TierRequest{Action: cluster.UploadTier})
	return tier.UploadReport{Segments: r.Segments, Bytes: r.Bytes, End: stream.Seq(r.End),
		Reinstated: r.Reinstated}, err
}

func (a *app) repairTier(ctx context.Context, t tierTarget, dry bool) (tier.RepairReport, error) {
	if dry || !isReplica(t.dir) {
		return t.Repair(ctx, dry)
	}
	r, err := a.askLeader(ctx, t, cluster.TierRequest{Action: cluster.RepairTier})
	return tier.RepairReport{Root: r.Root, Relisted: r.Relisted, Uploaded: r.Uploaded}, err
}

// refuseReplicaKey refuses a key for a cluster's stream, whose leader signs with its own.
func (a *app) refuseReplicaKey(dir string) error {
	if a.signing.given && isReplica(dir) {
		return usagef("--evidence-key does not apply: %s is replicated, and the leader signs with its own key", dir)
	}
	return nil
}
