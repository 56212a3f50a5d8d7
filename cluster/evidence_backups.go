package cluster

import (
	"context"
	"encoding/json"
	"io"
	"slices"
	"sync"
)

// A backup leaves a note of its end in the directory that it copies, and that may be a follower's. The leader needs
// all of them when it signs a deletion: see evidence.Host.BackupEnds.

// opBackupEnds asks a node where its backups of a stream end.
const opBackupEnds = "evidence-backup-ends"

// otherBackupEnds asks the other nodes. Retention must not wait for one that is down, so any failure is no answer.
func (k *keeper) otherBackupEnds(ctx context.Context) []uint64 {
	ctx, cancel := context.WithTimeout(ctx, k.owner.o.ElectionTimeout)
	defer cancel()
	peers := k.owner.node.peers()
	ends := make([][]uint64, len(peers))
	var asking sync.WaitGroup
	for i, m := range peers {
		asking.Go(func() {
			if k.owner.node.callJSON(ctx, m.ID, question{Op: opBackupEnds, Stream: k.name}, &ends[i]) != nil {
				ends[i] = nil
			}
		})
	}
	asking.Wait()
	return slices.Concat(ends...)
}

// serveBackupEnds answers opBackupEnds.
func (t *tamperEvidence) serveBackupEnds(ctx context.Context, name string, w io.Writer) error {
	log, err := t.logOf(ctx, name, [16]byte{})
	if err != nil {
		return err
	}
	ends, err := log.BackupEnds()
	if err != nil {
		return err
	}
	return json.NewEncoder(w).Encode(ends)
}
