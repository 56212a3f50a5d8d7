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
var tierAPI internalAPI
