package backup

// This file applies retention to the copy of a stream. A writer would leave a write-ahead log there, after which no
// backup continues, and would need disk space for that log.

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/internal/backup/backuplog"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
)

// IsCopy reports whether the stream in dir may be a backup's copy, which Prune must handle.
func IsCopy(fsys disk.FS, dir string) bool {
	settings, errSettings := ReadSettings(fsys, dir)
	drops, errDrops := ReadDrops(fsys, dir) // every copy has that file
	if errSettings != nil || errDrops != nil || settings.Durability == "replicated" || Opened(fsys, dir) {
		return false
	}
	isListed := has(fsys, filepath.Join(storeOf(fsys, dir), ContentsFile))
	if drops.Source != nil || isListed {
		return true
	}
	// An earlier release's copy of a single stream has no mark. A stream that ledgerctl has restored has one.
	isRestored := backuplog.Pending(filepath.Join(dir, metafile.Consumers))
	return !isRestored && !dropsNeedWriter(fsys, dir, settings)
}

// dropsNeedWriter reports whether a drop has to be signed, be confirmed by a bucket, or save unique keys.
func dropsNeedWriter(fsys disk.FS, dir string, settings metafile.Stream) bool {
	return settings.Evidence || len(settings.Tier) > 0 || has(fsys, filepath.Join(dir, metafile.KeysFile))
}

// Prune drops the segments of the copy in dir that choose returns, except those that must stay, and returns them.
// Except for a dry run, the caller has called BeginPruning.
func Prune(fsys disk.FS, dir string, dryRun bool,
	choose func() ([]retention.Dropped, error)) ([]retention.Dropped, error) {
	settings, errSettings := ReadSettings(fsys, dir)
	drops, errDrops := ReadDrops(fsys, dir)
	if err := errors.Join(errSettings, errDrops); err != nil {
		return nil, err
	}
	limit, err := pruneLimit(fsys, dir, settings, drops.Source)
	if err != nil {
		return nil, err
	}
	chosen, err := choose()
	if err != nil {
		return nil, err
	}
	chosen = slices.DeleteFunc(chosen, func(d retention.Dropped) bool { return d.End > limit })
	if dryRun || len(chosen) == 0 {
		return chosen, nil
	}
	return chosen, removeSegments(fsys, dir, withPruned(drops, chosen, len(settings.Tier) > 0), chosen)
}

// withPruned adds the segments to the drops of a copy. Their records count as tiered only if the stream has said so,
// because the copy also has records that the stream dropped before it had a bucket.
func withPruned(drops metafile.Drops, chosen []retention.Dropped, hasTier bool) metafile.Drops {
	source, now := drops.Source, time.Now().UTC()
	var tiered []metafile.Drop
	if hasTier && source != nil {
		tiered = source.Tiered
	}
	for _, d := range chosen { // the first reason for a record wins
		for _, t := range tiered {
			from, to := max(t.From, d.First), min(t.To, d.End)
			drops = drops.Add(metafile.Drop{From: from, To: to, Reason: t.Reason, At: now, MaxTime: d.MaxTime})
		}
		reason := metafile.ReasonRetention + ": " + d.Reason
		drops = drops.Add(metafile.Drop{From: d.First, To: d.End, Reason: reason, At: now, MaxTime: d.MaxTime})
	}
	return drops
}

// pruneLimit returns the sequence number from which a copy keeps its records. The last segment always stays, because
// the next backup may replace it with a longer one.
func pruneLimit(fsys disk.FS, dir string, settings metafile.Stream, source *metafile.Source) (limit uint64, _ error) {
	entries, err := fsys.ReadDir(dir)
	for _, e := range entries {
		first, _ := segment.ParseName(e.Name)
		limit = max(limit, first)
	}
	id, _ := metafile.ParseID(settings.ID) // reading the settings has checked it
	state, errState := statefile.Read(fsys, dir, id)
	if covered, hasState := state.Covered(); hasState && len(settings.Tier) == 0 { // only a writer advances checkpoints
		limit = min(limit, covered)
	}
	if err = cmp.Or(err, errState); err != nil || !dropsNeedWriter(fsys, dir, settings) {
		return limit, err
	}
	if source == nil {
		return 0, fmt.Errorf("%s is a backup of an earlier release, and has a tier, tamper evidence or unique keys: "+
			"run ledgerctl backup before you prune it", dir)
	}
	return min(limit, source.First), nil // for those records, the stream's writer has done that work
}

// removeSegments records the drops, and then removes the files. A backup has no reserve, so on a full disk the files go
// first. After a crash in between, the next backup records them.
func removeSegments(fsys disk.FS, dir string, drops metafile.Drops, chosen []retention.Dropped) error {
	content, err := drops.Encode()
	if err != nil {
		return err
	}
	record := func() error { return streamdir.Replace(fsys, dir, metafile.DropsFile, disk.Content(content)) }
	unrecorded := record()
	if unrecorded != nil && !errors.Is(unrecorded, disk.ErrNoSpace) {
		return unrecorded
	}
	for _, d := range chosen {
		err := fsys.Remove(filepath.Join(dir, segment.Name(d.First)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := fsys.SyncDir(dir); err != nil || unrecorded == nil {
		return err
	}
	return record()
}
