package report

import (
	"context"
	"errors"
	"math"
	"slices"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/fills"
	seqs "example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// The cut of a checkpoint is a time, because partitions and streams have no common sequence numbers. That time follows
// the records that are due, and no others. A checkpoint includes each segment that is older, in every partition, so a
// checkpoint with a later time can replace one with an earlier time:
//
//	stored segments     Tue | Wed | Mon (a backfill) | Thu
//	due                 Tue |     | Mon              |
//	included            Tue |     | Mon              |           the cut is the end of Tuesday
//
// A stray time, as from a wrong year, does not count for the cut. Its record is saved as it is.

var snapshots = stream.Internal(access.Key{}).Snapshots()

// A keptCut says where a new checkpoint ends.
type keptCut struct {
	until     int64
	strayFrom int64

	// due has the records that are about to be dropped, in the partition with the ID partition.
	partition string
	due       seqs.Ranges
	// isRestated means that a user's opening stands for the lost records before the cut.
	isRestated bool

	// divide sets these, by stream and partition.
	included, leaving, lost [][]seqs.Ranges
	// ends is for a checkpoint that can only hide all records before some point, such as a book. That point follows the
	// included records.
	ends [][]stream.Seq
}

// cutAfter returns the cut for the due records of a snapshot.
func cutAfter(ctx context.Context, snap *stream.Snapshot, due seqs.Ranges) (keptCut, error) {
	c := keptCut{partition: metafile.FormatID(snap.Position(0).Stream), due: due, strayFrom: math.MaxInt64}
	if len(due) > 0 {
		c.strayFrom = snapshots.StrayFrom(snap, stream.Seq(due[len(due)-1].To))
	}
	var err error
	c.until, err = timeAfter(ctx, snap, due, c.strayFrom)
	return c, err
}

// timeAfter returns the first time that is later than some stored records, without those from strayFrom on.
func timeAfter(ctx context.Context, snap *stream.Snapshot, records seqs.Ranges, strayFrom int64) (int64, error) {
	var latest int64
	for _, r := range records {
		stored := query.From(snap).Seqs(stream.Seq(r.From), stream.Seq(r.To)).Where(query.Lt("ts", strayFrom))
		result, err := stored.OnMissing(func(*stream.DroppedError) {}).Run(ctx, query.Max("ts"))
		if err != nil {
			return 0, err
		}
		if result.Len() > 0 && !result.At(0, 0).IsNull() {
			ts, _ := result.At(0, 0).Int64()
			latest = max(latest, ts)
		}
	}
	return latest + 1, nil
}

func below(end stream.Seq) seqs.Ranges { return seqs.Ranges{}.Add(0, uint64(end)) }

// isLoss reports whether damage or a power cut has made a gap.
func isLoss(gap stream.DroppedError) bool {
	kind := metafile.KindOf(gap.Reason)
	return kind == metafile.DropUnsynced || kind == metafile.DropDamaged
}

// divide finds the records that a checkpoint with this cut includes, if it follows base.
func (c *keptCut) divide(ctx context.Context, views []*View, base statefile.Checkpoint) error {
	if c.until > c.strayFrom { // an earlier checkpoint has counted a stray time
		c.strayFrom = math.MaxInt64
	}
	c.included, c.leaving, c.lost, c.ends = nil, nil, nil, nil
	endsAt := c.until
	for _, v := range views {
		var included []seqs.Ranges
		for _, snap := range v.Snapshots {
			older, err := c.olderSegments(ctx, snap)
			if err != nil {
				return err
			}
			older = seqs.Union(slices.Concat(older, partOf(base, snap).Included()))
			after, err := timeAfter(ctx, snap, below(endOfRanges(older)), c.strayFrom)
			if err != nil {
				return err
			}
			included, endsAt = append(included, older), max(endsAt, after)
		}
		c.included = append(c.included, included)
	}
	for i, v := range views {
		ends, err := v.cutWithin(ctx, endsAt, c.strayFrom)
		if err != nil {
			return err
		}
		c.ends, c.leaving, c.lost = append(c.ends, ends), append(c.leaving, nil), append(c.lost, nil)
		for j, snap := range v.Snapshots {
			ends[j] = max(ends[j], endOfRanges(c.included[i][j]))
			c.includeGaps(i, j, snap, partOf(base, snap))
		}
	}
	return nil
}

func partOf(c statefile.Checkpoint, snap *stream.Snapshot) statefile.Part {
	return c.PartOf(metafile.FormatID(snap.Position(0).Stream))
}

func endOfRanges(all seqs.Ranges) stream.Seq {
	if len(all) == 0 {
		return 0
	}
	return stream.Seq(all[len(all)-1].To)
}

// olderSegments returns the sealed segments whose records are all before the cut, or have stray times.
func (c *keptCut) olderSegments(ctx context.Context, snap *stream.Snapshot) (older seqs.Ranges, _ error) {
	for part, err := range snap.Outline(0, snap.End()) {
		if _, isGap := errors.AsType[*stream.DroppedError](err); isGap {
			continue
		}
		if err != nil {
			return nil, err
		}
		h, isSealed := part.Header()
		isOlder := isSealed && h.MaxTime < c.until
		if isSealed && !isOlder && h.MaxTime >= c.strayFrom {
			newer, err := fills.First(ctx, *query.From(snap).Seqs(part.First, part.End), isWithin(c.until, c.strayFrom), "ts")
			if err != nil {
				return nil, err
			}
			isOlder = !newer.IsFound
		}
		if isOlder {
			older = append(older, seqs.Range{From: uint64(part.First), To: uint64(part.End)})
		}
	}
	return seqs.Union(older), nil
}

// includeGaps adds the lost or unused records among the included ones, and finds those that are gone after the
// drop.
func (c *keptCut) includeGaps(view, partition int, snap *stream.Snapshot, base statefile.Part) {
	included, had := c.included[view][partition], base.Included()
	end := endOfRanges(included)
	if c.isRestated {
		end = c.ends[view][partition]
	}
	var lost, leaving seqs.Ranges
	for _, r := range base.Lost {
		lost = lost.Add(r.From, r.To)
	}
	if metafile.FormatID(snap.Position(0).Stream) == c.partition {
		leaving = c.due
	}
	for _, gap := range snap.Dropped() {
		from, to := uint64(gap.From), uint64(gap.To)
		if !isDeletion(gap) && gap.From < end && !had.Covers(from, to) {
			included, lost = included.Add(from, to), lost.Add(from, to)
		}
		if included.Covers(from, to) {
			leaving = leaving.Add(from, to)
		}
	}
	c.included[view][partition] = included
	c.leaving[view], c.lost[view] = append(c.leaving[view], leaving), append(c.lost[view], lost)
}

// forOrders returns the cut for the orders of the first stream, with the fills of the second if there is one.
func (c *keptCut) forOrders() *query.OrderCut {
	cut := query.OrderCut{Orders: c.ends[0]}
	if len(c.ends) > 1 {
		cut.Fills = c.ends[1]
	}
	return queries.Kept().KeptCut(cut, c.included[0], c.leaving[0])
}

// isWithin holds for the times from the first up to, but without, the second.
func isWithin(from, to int64) query.Pred { return query.And(query.Ge("ts", from), query.Lt("ts", to)) }

// cutAt returns each partition's first record from a time on, or its end. A later time never has an earlier cut.
func (v *View) cutAt(ctx context.Context, until int64) ([]stream.Seq, error) {
	return v.cutWithin(ctx, until, math.MaxInt64)
}

// cutWithin returns each partition's first record with a time from until up to strayFrom, or the partition's end.
func (v *View) cutWithin(ctx context.Context, until, strayFrom int64) ([]stream.Seq, error) {
	cuts := v.ends()
	for i, snap := range v.Snapshots {
		first, err := fills.First(ctx, *query.From(snap), isWithin(until, strayFrom), "ts")
		if err != nil {
			return nil, err
		}
		if first.IsFound {
			cuts[i] = first.Seq
		}
	}
	return cuts, nil
}
