package cluster

import (
	"context"
	"encoding/json"
	"io"
	"sync"
)

// A backup leaves a note of its end in the directory that it copies, and that may be a follower's. The leader needs
// all of them when it signs a deletion: see evidence.Host.BackupEnds.

// opBackupEnds asks a node where its backups of a stream end.
const opBackupEnds = "evidence-backup-ends"

// otherBackupEnds asks the other nodes. Retention must not wait for one that is down, so any failure is no answer.
func (k *keeper) otherBackupEnds(ctx context.Context) (all []uint64) {
	t := k.owner
	ctx, cancel := context.WithTimeout(ctx, t.o.ElectionTimeout)
	defer cancel()
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, m := range t.node.peers() {
		asking.Go(func() {
			var ends []uint64
			if err := t.node.callJSON(ctx, m.ID, question{Op: opBackupEnds, Stream: k.name}, &ends); err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			all = append(all, ends...)
		})
	}
	asking.Wait()
	return all
}

// serveBackupEnds answers opBackupEnds.
func (t *tamperEvidence) serveBackupEnds(ctx context.Context, name string, w io.Writer) error {
	log, err := t.logOf(ctx, name, [16]byte{})
	if err != nil {
		return err
	}
	ends, err := evidenceAPI.BackupEnds(log)
	if err != nil {
		return err
	}
	return json.NewEncoder(w).Encode(ends)
}
