package stream

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
)

// drops builds the backup's drops.json, which lists each range that the backup does not hold, and the reason.
func (b *backup) drops(n *Snapshot, held journal.Ranges) metafile.Drops {
	reasons := slices.Concat(b.gaps, n.drops(), []metafile.Drop{
		{To: n.first, Reason: metafile.ReasonRetention},
		{To: n.end, Reason: metafile.ReasonLoss + ": damaged when it was copied"},
	})
	drops := metafile.Drops{ID: metafile.FormatID(b.info.ID), Lineages: n.v.lineages}
	if n.v.base != nil {
		drops.Base = &n.v.base.Base
	}
	now := time.Now().UTC()
	for _, gap := range held.Gaps(0, n.end) {
		for _, d := range reasons { // if several reasons cover a record, the first wins
			if from, to := max(d.From, gap.From), min(d.To, gap.To); from < to {
				d.At = cmp.Or(d.At, now)
				drops = drops.Add(d.Part(from, to))
			}
		}
	}
	if b.isRestore {
		return drops.Restored(n.end)
	}
	drops.Source = &metafile.Source{First: n.first, End: n.end, Session: n.v.sessions.Newest(n.end), Owned: true}
	for _, d := range n.drops() {
		if metafile.KindOf(d.Reason) == metafile.DropTiered {
			drops.Source.Tiered = append(drops.Source.Tiered, d)
		}
	}
	return drops
}

// checkUnchanged returns an error if the source segment f was replaced during the copy, which would otherwise look like
// corruption. That can happen if the source is itself a backup, because each backup run replaces the last segment.
func (b *backup) checkUnchanged(f *segment.File) error {
	now, err := openSegmentIn(b.fsys, f.Path(), b.info.Versions(), b.info.ID)
	if err != nil || now.Header().End() == f.Header().End() {
		return nil
	}
	return fmt.Errorf("%s has changed while it was copied, so a backup to it is running; try again", f.Path())
}

// writeDrops writes the backup's drops.json, which lists the records that the backup does not hold.
func (b *backup) writeDrops(drops metafile.Drops) error {
	if _, err := streamdir.ReadDrops(b.fsys, b.dir, b.info.ID); errors.Is(err, ErrCorrupt) {
		b.damaged = append(b.damaged, fmt.Errorf("%s is not in the copy: %w", metafile.DropsFile, err))
		// The source's drops.json is corrupt, so the new list is only a guess. Merge it into the backup's old file,
		// which may be the only place that still names the stream's rollbacks, base file and ranges in the bucket.
		old, err := streamdir.ReadDrops(b.fsys, b.dest, b.info.ID)
		if err == nil {
			for _, d := range drops.Ranges { // if several reasons cover a record, the first wins
				old = old.Add(d)
			}
			old.ID = drops.ID
			drops = old
		}
	}
	return streamdir.WriteDrops(b.fsys, b.dest, drops)
}

// dated converts a gap to a Drop, and copies the Drop's timestamps from the matching entry in the source's drops.json.
func (b *backup) dated(gap *DroppedError) metafile.Drop {
	from, to := uint64(gap.From), uint64(gap.To)
	found := metafile.Drop{From: from, To: to}
	drops, _ := streamdir.ReadDrops(b.fsys, b.dir, b.info.ID) // on error, the timestamps stay unknown
	for _, d := range drops.Ranges {
		if d.From < to && to <= d.To {
			found = d.Part(from, to)
		}
	}
	found.Reason = gap.Reason
	return found
}

// settings returns the stream settings to store in the backup. It also adds the dropped records that are only in the
// bucket to b.report.Tiered.
func (b *backup) settings(drops metafile.Drops) Info {
	for _, d := range drops.Ranges {
		if !d.Tiered() {
			continue
		}
		b.report.Tiered += d.To - d.From
		if b.o.SelfContained {
			b.damaged = append(b.damaged, fmt.Errorf("the copy is not self-contained: %w",
				&DroppedError{From: Seq(d.From), To: Seq(d.To), Reason: d.Reason}))
		}
	}
	info := b.info
	if b.o.SelfContained && b.report.Tiered == 0 && info.Tier != "" {
		info.Tier, info.Retention = "", retention.Policy{}
	}
	return info
}

// coverPrefix prepares to copy the whole segment p from the bucket when the backup has only its first records. The
// backup's drops.json lists the other records as moved to the bucket, and coverPrefix extends that entry back to the
// segment's start. Otherwise a crash could leave a file of which only some records are listed as dropped.
func (b *backup) coverPrefix(p Part) error {
	from, to := uint64(p.First), uint64(p.End)
	if !p.far || b.have[from] == nil {
		return nil
	}
	drops, err := streamdir.ReadDrops(b.fsys, b.dest, b.info.ID)
	if err != nil {
		return err
	}
	for _, d := range drops.Ranges {
		if d.Tiered() && from < d.From && d.From < to {
			d.From = from
			return streamdir.WriteDrops(b.fsys, b.dest, drops.Add(d))
		}
	}
	return nil
}
