package restore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/backup/backuplog"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/partition"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
	"example.com/ledger/verify"
)

// restorePart builds a stream or partition from all its copies, and returns its directory.
func (j *job) restorePart(ctx context.Context, x *part, dictionary []byte) (string, error) {
	wanted := j.item.settingsOf(x)
	thin := j.plan.thinIn(j.item, x)
	var reachable journal.Ranges // the records that may stay in the bucket
	for _, c := range x.copies {
		if thin != nil && c.archive == thin {
			reachable = c.held
		}
	}
	j.withheld = nil
	base, dir, err := j.fetchNewest(ctx, x, thin)
	if err != nil {
		return "", err
	}
	missing, err := j.fill(ctx, x, base, dir, reachable)
	if err != nil {
		return "", err
	}
	if len(missing) > 0 && errors.Is(j.withheld, bucket.ErrArchived) { // no listing shows Intelligent-Tiering's archive
		return "", fmt.Errorf("no other source has the records %s: %w; %s", rangesText(missing), j.withheld,
			archiveRemedy)
	}
	if len(missing) > 0 && j.withheld != nil { // they still exist, so the stream must not begin with a gap
		return "", fmt.Errorf("no other source has the records %s: %w", rangesText(missing), j.withheld)
	}
	if len(missing) > 0 {
		j.problem("%w: the records %s of %s are not restored: no source has an intact segment that fits",
			stream.ErrCorrupt, rangesText(missing), x.name)
	}
	if err := j.writeState(x, base, dir, wanted, dictionary); err != nil {
		return "", err
	}
	j.checkEvidence(x, base, dir)
	var backups []string // the next backup fails if one of these copies has vanished
	for _, c := range x.copies {
		if c.archive == nil && !c.older {
			backups = append(backups, c.dir)
		}
	}
	backuplog.Begin(j.fsys, filepath.Join(dir, metafile.Consumers), backups)
	report, err := verify.StreamOn(ctx, j.fsys, dir, nil)
	if err != nil {
		return "", err
	}
	for _, problem := range report.Problems {
		j.problem("%w: %s fails verification: %v", stream.ErrCorrupt, x.name, problem)
	}
	return dir, nil
}

// checkEvidence names the tamper evidence that only a bucket has. Without it, a key that was replaced signs again.
func (j *job) checkEvidence(x *part, base *saved, dir string) {
	has := func(generation int, offset int64) bool {
		l := evidencelog.Log{FS: j.fsys, Dir: dir, Generation: generation}
		_, err := l.ReadAt(make([]byte, 1), offset)
		return err == nil
	}
	for _, c := range x.copies {
		e := c.evidence
		if c == base || e.Generation == 0 || has(e.Generation, e.Bytes-1) || has(e.Generation+1, 0) {
			continue
		}
		j.problem("%s has the records of %s, but lacks the later tamper evidence in %s: repeat any evidence init or "+
			"rotate since then and run ledgerctl evidence new-generation, or restore that bucket alone",
			x.name, base.source, c.source)
	}
}

// fetchNewest restores the newest copy that yields a stream.
func (j *job) fetchNewest(ctx context.Context, x *part, thin *archive) (c *saved, dir string, err error) {
	for _, c = range x.copies {
		dir = j.plan.dest.work(c.source + c.dir + c.settings.ID)
		var report tier.RestoreReport
		report, err = j.fetch(ctx, x, c, dir, thin != nil && c.archive == thin)
		if err == nil && c.archive != nil {
			j.reports[partition.Path(j.plan.o.Dest, x.name)] = report
		}
		if !errors.Is(err, stream.ErrCorrupt) {
			break
		}
		j.problem("%s cannot be restored from %s: %w", x.name, c.source, err)
	}
	return c, dir, err
}

// fetch restores one copy into dir, and keeps the segments that an earlier run has left there. It passes over
// corruption, and over segments that the source withholds, as long as the result is a stream.
func (j *job) fetch(ctx context.Context, x *part, c *saved, dir string, thin bool) (r tier.RestoreReport, err error) {
	settings := filepath.Join(dir, metafile.StreamFile)
	if err := j.fsys.Remove(settings); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return r, err
	}
	var passed error
	if c.archive == nil {
		err = backup.Restore(ctx, engine.BackupEngine(j.fsys), c.dir, dir)
		j.progress(c.bytes)
		if _, unfinished := j.fsys.Stat(settings); passable(err) && unfinished == nil {
			passed, err = err, nil
		}
	} else {
		o := tier.Options{OnProgress: j.progress, Source: &c.archive.place, Thin: thin, Logger: j.plan.o.Logger}
		r, err = tier.RestoreOn(ctx, access.Key{}, j.fsys, c.archive.bucket, c.settings.ID, dir, o, false)
		if passable(err) {
			passed, o.Thin = err, false
			r, err = tier.RestoreOn(ctx, access.Key{}, j.fsys, c.archive.bucket, c.settings.ID, dir, o, true)
		}
	}
	switch {
	case err != nil || passed == nil:
	case !errors.Is(passed, stream.ErrCorrupt):
		j.withheld = passed
		j.plan.warn("%s in %s: %v", x.name, c.source, passed)
	case onlyRecords(passed): // fill names those that no other copy has
		j.plan.warn("%s in %s: %v", x.name, c.source, passed)
	default:
		j.problem("%s is not restored in full from %s: %w", x.name, c.source, passed)
	}
	return r, err
}

// passable reports whether an error may concern only some segments, which another source may have.
func passable(err error) bool {
	return errors.Is(err, stream.ErrCorrupt) || errors.Is(err, stream.ErrFault) || errors.Is(err, bucket.ErrArchived) ||
		errors.Is(err, bucket.ErrDenied)
}

// onlyRecords reports whether all the corruption in an error is in segments.
func onlyRecords(err error) bool {
	switch e := err.(type) { //nolint:errorlint // errors.As would stop at the first of several
	case *stream.CorruptError:
		return e.From < e.To || filepath.Ext(e.Path) == filepath.Ext(segment.Name(0))
	case interface{ Unwrap() []error }:
		return !slices.ContainsFunc(e.Unwrap(), func(err error) bool { return !onlyRecords(err) })
	case interface{ Unwrap() error }:
		return onlyRecords(e.Unwrap())
	}
	return false
}

// fill adds the segments that dir lacks and other copies have: retention, an expiry or corruption may have taken them
// from the newest copy only. It returns the records that are still missing.
func (j *job) fill(ctx context.Context, x *part, base *saved, dir string,
	reachable journal.Ranges) (journal.Ranges, error) {
	drops, err := backup.ReadDrops(j.fsys, dir)
	if err != nil {
		return nil, err
	}
	lacking := func(held journal.Ranges) journal.Ranges {
		tiered := dropped(drops, metafile.Drop.Tiered)
		return without(held, union(present(drops, base.end), without(tiered, without(tiered, reachable))))
	}
	for _, c := range x.suppliers() {
		if c == base || len(lacking(c.held)) == 0 {
			continue
		}
		other := j.plan.dest.work(c.source + c.dir + c.settings.ID)
		_, err := j.fetch(ctx, x, c, other, false)
		if errors.Is(err, stream.ErrCorrupt) { // the caller names the records
			continue
		}
		if err != nil { // a later copy may have them too
			j.withheld = err
			continue
		}
		if drops, err = j.takeSegments(other, dir, drops, lacking(c.held), c.end); err != nil {
			return nil, err
		}
		if err := disk.RemoveAll(j.fsys, other); err != nil {
			return nil, err
		}
	}
	b, err := drops.Encode()
	if err != nil {
		return nil, err
	}
	return lacking(x.held()), writeFile(j.fsys, dir, metafile.DropsFile, b)
}

// takeSegments moves the segments with wanted records from one copy to another, where they fit into its gaps. It
// takes none that reaches beyond limit, and returns the drops that remain.
func (j *job) takeSegments(from, to string, drops metafile.Drops, wanted journal.Ranges,
	limit uint64) (metafile.Drops, error) {
	entries, err := j.fsys.ReadDir(from)
	if err != nil {
		return drops, err
	}
	for _, e := range entries {
		first, isSegment := segment.ParseName(e.Name)
		if !isSegment {
			continue
		}
		end, err := backup.SegmentEnd(j.fsys, filepath.Join(from, e.Name))
		if err != nil {
			return drops, err
		}
		gap := first
		if own, err := backup.SegmentEnd(j.fsys, filepath.Join(to, e.Name)); err == nil {
			gap = own // a backup may have only its start
		}
		anyWanted := slices.ContainsFunc(wanted, func(r journal.Range) bool { return r.From < end && gap < r.To })
		if gap >= end || end > limit || !anyWanted || !streamdir.Dropped(drops).Covers(gap, end) {
			continue
		}
		if err := j.fsys.Rename(filepath.Join(from, e.Name), filepath.Join(to, e.Name)); err != nil {
			return drops, err
		}
		drops.Ranges = cutOut(drops.Ranges, first, end)
	}
	return drops, nil
}

// cutOut returns the drops without the records [from, to).
func cutOut(drops []metafile.Drop, from, to uint64) []metafile.Drop {
	rest := []metafile.Drop{}
	for _, d := range drops {
		for _, r := range (journal.Ranges{{From: from, To: to}}).Gaps(d.From, d.To) {
			rest = append(rest, d.Part(r.From, r.To))
		}
	}
	return rest
}

// createEmpty stands in for a partition that no source has, so that the rest of the set can be used. It returns a copy
// of the new partition, which unlike the original does not count as opened.
func (j *job) createEmpty(ctx context.Context, index int, like string) (string, error) {
	created, err := j.plan.dest.emptyWork("created")
	if err != nil {
		return "", err
	}
	dir, err := j.plan.dest.emptyWork(fmt.Sprint("partition ", index))
	if err != nil {
		return "", err
	}
	if err := partition.CreateLike(created, like); err != nil {
		return "", err
	}
	return dir, backup.Restore(ctx, engine.BackupEngine(j.fsys), created, dir)
}
