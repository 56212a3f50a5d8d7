package cluster

import "context"

// These are shorthands for the tests.

func backUp(ctx context.Context, root, dest string) (BackupReport, error) {
	return BackupWith(ctx, root, dest, BackupOptions{})
}

func (n *Node) learn(ctx context.Context, name, field string, texts ...string) ([]uint64, error) {
	return n.Pin(name, [16]byte{}).Learn(ctx, field, texts...)
}

// tierAPI has the operations on buckets.
var tierAPI tierActions

type tierActions struct{}

func (tierActions) SetTier(ctx context.Context, n *Node, name, settings string) error {
	_, err := n.Tier(ctx, name, TierRequest{Action: SetTier, Settings: settings})
	return err
}

func (tierActions) UploadTier(ctx context.Context, n *Node, name string) (TierReport, error) {
	return n.Tier(ctx, name, TierRequest{Action: UploadTier})
}

func (tierActions) AdoptTier(ctx context.Context, n *Node, name string) error {
	_, err := n.Tier(ctx, name, TierRequest{Action: AdoptTier})
	return err
}

func (tierActions) ExpireTier(ctx context.Context, n *Node, name string, keepDays int) (TierReport, error) {
	return n.Tier(ctx, name, TierRequest{Action: ExpireTier, KeepDays: keepDays})
}
