package partition

import (
	"fmt"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

// GrowWith adds partitions to those in dir, which nobody has open for writing, so that there
// are n. They get the settings, the dictionary and the consumer holds of the first one, and
// the tier of the first one that has a tier.
//
// Records stay where they are. Of all keys a share of (n − old) / n goes on in a new
// partition; all others stay. The older records of a key that moves are in its old
// partition, and have an order with its newer ones only by ts: whoever must see them in
// one order reads to the end of what was there before appends go on.
//
// If it is interrupted, call it again: it also succeeds if the set has already grown to n.
//
// Errors: ErrOption for any other n that isn't above what there is, and up to Max; ErrLocked;
// ErrReplicated for a cluster's set; ErrNoSigner for a set with tamper evidence, which needs o.EnableEvidence.
func GrowWith(dir string, n int, o GrowOptions) error {
	lock, err := disk.OS().Lock(dir)
	if err != nil {
		return fmt.Errorf("ledger: grow %s: %w", dir, err)
	}
	defer lock.Close()
	if err := grow(dir, n, o); err != nil {
		return fmt.Errorf("ledger: grow %s: %w", dir, err)
	}
	return nil
}

func grow(dir string, n int, o GrowOptions) error {
	set, err := readSettings(dir)
	if err != nil {
		return err
	}
	if n == set.Partitions && len(set.Before) > 0 { // the call is repeated; its last write may not be durable yet
		return disk.OS().SyncDir(dir)
	}
	if n <= set.Partitions || n > Max {
		return fmt.Errorf("%w: the set has %d partitions; the new count %d must be larger, and at most %d",
			stream.ErrOption,
			set.Partitions, n, Max)
	}
	dirs, err := Dirs(dir)
	if err != nil {
		return err
	}
	t, err := readTemplate(dirs)
	if err != nil {
		return err
	}
	if !t.info.Compaction.IsZero() {
		return ErrGrowCompacted
	}
	if t.info.Durability == stream.Replicated {
		return fmt.Errorf("%w; run ledgerctl alter ledger://HOST:PORT/NAME --partitions %d", stream.ErrReplicated, n)
	}
	signed := hasEvidence(dir, set.Partitions)
	if signed && o.EnableEvidence == nil {
		return stream.ErrNoSigner
	}
	for p := set.Partitions; p < n; p++ {
		err := t.create(Dir(dir, p))
		if err == nil && signed {
			err = o.enable(Dir(dir, p))
		}
		if err != nil {
			return fmt.Errorf("partition %d: %w", p, err)
		}
	}
	set.Before, set.Partitions = append(set.Before, set.Partitions), n
	return set.write(dir)
}
