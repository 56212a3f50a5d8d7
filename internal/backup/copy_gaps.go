package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
)

// drops builds the backup's drops.json, which lists each range that the backup does not hold, and the reason.
func (b *backup) drops(n *snapshot, held journal.Ranges) metafile.Drops {
	reasons := slices.Concat(b.gaps, n.Drops, []metafile.Drop{
		{To: n.First, Reason: metafile.ReasonRetention},
		{To: n.End, Reason: metafile.ReasonLoss + ": damaged when it was copied"},
	})
	drops := metafile.Drops{ID: b.info.ID, Lineages: n.Lineages, Base: n.Base}
	now := time.Now().UTC()
	for _, gap := range held.Gaps(0, n.End) {
		for _, d := range reasons { // if several reasons cover a record, the first wins
			if from, to := max(d.From, gap.From), min(d.To, gap.To); from < to {
				d.At = cmp.Or(d.At, now)
				drops = drops.Add(d.Part(from, to))
			}
		}
	}
	if b.isRestore {
		return drops.Restored(n.End)
	}
	drops.Source = &metafile.Source{First: n.First, End: n.End, Session: n.Sessions.Newest(n.End), Owned: true,
		Origin: b.adopted}
	for _, d := range n.Drops {
		if metafile.KindOf(d.Reason) == metafile.DropTiered {
			drops.Source.Tiered = append(drops.Source.Tiered, d)
		}
	}
	return drops
}

// checkUnchanged returns an error if the source segment f was replaced during the copy, which would otherwise look like
// corruption. That can happen if the source is itself a backup, because each backup run replaces the last segment.
func (b *backup) checkUnchanged(f *segment.File) error {
	now, err := segment.OpenIn(b.fsys, f.Path(), b.info.Versions(), b.id)
	if err != nil || now.Header().End() == f.Header().End() {
		return nil
	}
	return fmt.Errorf("%s has changed while it was copied, so a backup to it is running; try again", f.Path())
}

// writeDrops writes the backup's drops.json, which lists the records that the backup does not hold.
func (b *backup) writeDrops(drops metafile.Drops) error {
	if _, err := streamdir.ReadDrops(b.fsys, b.dir, b.id); errors.Is(err, disk.ErrCorrupt) {
		b.damaged = append(b.damaged, fmt.Errorf("%s is not in the copy: %w", metafile.DropsFile, err))
		// The source's drops.json is corrupt, so the new list is only a guess. Merge it into the backup's old file,
		// which may be the only place that still names the stream's rollbacks, base file and ranges in the bucket.
		old, err := streamdir.ReadDrops(b.fsys, b.dest, b.id)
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

// dated returns a gap with the timestamps of the matching entry in the source's drops.json.
func (b *backup) dated(gap metafile.Drop) metafile.Drop {
	from, to := gap.From, gap.To
	found := metafile.Drop{From: from, To: to}
	drops, _ := streamdir.ReadDrops(b.fsys, b.dir, b.id) // on error, the timestamps stay unknown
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
func (b *backup) settings(drops metafile.Drops) metafile.Stream {
	for _, d := range drops.Ranges {
		if !d.Tiered() {
			continue
		}
		b.report.Tiered += d.To - d.From
		if b.o.SelfContained {
			b.damaged = append(b.damaged, fmt.Errorf("the copy is not self-contained: %w", b.engine.ErrorOf(d)))
		}
	}
	info := b.info
	if b.o.SelfContained && b.report.Tiered == 0 && len(info.Tier) > 0 {
		info.Tier, info.Retention = nil, retention.Policy{}
	}
	return info
}

// coverPrefix prepares to copy the whole segment p from the bucket when the backup has only its first records. The
// backup's drops.json lists the other records as moved to the bucket, and coverPrefix extends that entry back to the
// segment's start. Otherwise a crash could leave a file of which only some records are listed as dropped.
func (b *backup) coverPrefix(p SourcePart) error {
	from, to := p.First, p.End
	if !p.InBucket || b.have[from] == nil {
		return nil
	}
	drops, err := streamdir.ReadDrops(b.fsys, b.dest, b.id)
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
