package cli

import (
	"errors"
	"fmt"

	"example.com/ledger/partition"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// A tierTarget is the stream, or one of the partitions, that a tier command works on.
type tierTarget struct {
	*tier.Tier
	settings tier.Settings
	dir      string
	index    int
	label    string // starts the notes about a partition
}

// tierDirs returns dir, or the directories of its partitions.
func tierDirs(dir string) ([]string, error) {
	if isPartitions(dir) {
		return partition.Dirs(dir)
	}
	return []string{dir}, nil
}

// eachTier calls f for a stream, or for each partition of a set, even if another one fails.
func eachTier(location string, o tier.Options, f func(tierTarget) error) error {
	dirs, err := tierDirs(location)
	if err != nil {
		return err
	}
	var errs []error
	for i, dir := range dirs {
		t := tierTarget{dir: dir, index: i}
		if dir != location {
			t.label = fmt.Sprintf("partition %d: ", i)
		}
		if t.Tier, t.settings, err = tier.OpenStream(dir, o); err == nil {
			err = f(t)
		}
		if _, usage := errors.AsType[*usageError](err); usage || len(dirs) == 1 {
			return err
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// readTierDir calls f with a reader of the stream in dir. remote may be nil.
func readTierDir(dir string, remote stream.Remote, f func(*stream.Reader) error) error {
	r, err := stream.OpenReaderWith(dir, stream.ReadOptions{Remote: remote})
	if err != nil {
		return err
	}
	return errors.Join(f(r), r.Close())
}

// warnTier warns, even with --quiet, about records that may become unavailable.
func (a *app) warnTier(format string, args ...any) {
	_, _ = fmt.Fprintf(a.errs, "warning: "+format+"\n", args...)
}
