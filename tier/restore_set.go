package tier

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// RestoreSet restores a set of partitions in dest, and returns the reports of those it fetched,
// by index. It writes partitions.json last, and only if every partition is there. Call it again to
// finish an interrupted restore.
//
// If the bucket lacks a partition, the others are restored and the error is ErrNone. Put a stream
// in that partition's directory and call it again. Other errors are those of Restore.
func RestoreSet(ctx context.Context, b bucket.Bucket, set SetInfo, dest string,
	o Options) (map[int]RestoreReport, error) {
	return restoreSet(ctx, b, set, dest, o, false)
}

// SalvageSet is RestoreSet with Salvage for each partition.
func SalvageSet(ctx context.Context, b bucket.Bucket, set SetInfo, dest string,
	o Options) (map[int]RestoreReport, error) {
	return restoreSet(ctx, b, set, dest, o, true)
}

func restoreSet(ctx context.Context, b bucket.Bucket, set SetInfo, dest string, o Options,
	salvage bool) (map[int]RestoreReport, error) {
	if salvage && o.Thin {
		return nil, errThinSalvage
	}
	layout, err := set.Layout.Encode()
	if err = errors.Join(err, set.Layout.Validate()); err != nil {
		return nil, err
	}
	fsys := disk.OS()
	lock, err := lockVacant(fsys, dest, set.Layout.Partitions)
	if err != nil {
		return nil, fmt.Errorf("ledger: restore %s: %w", dest, err)
	}
	defer func() { _ = lock.Close() }()
	todo, missing, err := set.plan(dest)
	if err != nil {
		return nil, fmt.Errorf("ledger: restore %s: %w", dest, err)
	}
	reports := make(map[int]RestoreReport)
	var errs []error
	for _, s := range todo {
		if r, err := restoreStream(ctx, b, s.ID, partition.Dir(dest, s.Set.Index), o, salvage); err != nil {
			errs = append(errs, err)
		} else {
			reports[s.Set.Index] = r
		}
	}
	for _, i := range missing {
		errs = append(errs, fmt.Errorf("%w: partition %d of %s is missing; put its backup or an empty stream in %s "+
			"and restore again", ErrNone, i, set.Name, partition.Dir(dest, i)))
	}
	if len(errs) > 0 {
		return reports, errors.Join(errs...)
	}
	if err := disk.Replace(fsys, filepath.Join(dest, partition.SettingsFile), disk.Content(layout)); err != nil {
		return reports, err
	}
	return reports, fsys.SyncDir(filepath.Dir(filepath.Clean(dest)))
}

// plan returns the members that dest lacks, and the partitions that neither dest nor the bucket has.
func (set SetInfo) plan(dest string) (todo []StreamInfo, missing []int, err error) {
	members := make(map[int][]StreamInfo)
	for _, s := range set.Members {
		members[s.Set.Index] = append(members[s.Set.Index], s)
	}
	for i := range set.Layout.Partitions {
		dir, found := partition.Dir(dest, i), members[i]
		switch local, err := readStreamFile(dir); {
		case err == nil:
			if len(found) > 0 && !slices.ContainsFunc(found, func(s StreamInfo) bool { return s.ID == local.ID }) {
				return nil, nil, fmt.Errorf("%w: %s is another stream", stream.ErrExists, dir)
			}
		case !errors.Is(err, fs.ErrNotExist):
			return nil, nil, err
		case len(found) == 0:
			missing = append(missing, i)
		case len(found) > 1:
			return nil, nil, fmt.Errorf("%w: streams %s and %s are both partition %d; restore one to %s first",
				ErrForked, found[0].ID, found[1].ID, i, dir)
		default:
			todo = append(todo, found[0])
		}
	}
	return todo, missing, nil
}
