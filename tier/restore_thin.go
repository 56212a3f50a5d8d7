package tier

import (
	"context"
	"fmt"
	"slices"
	"time"

	"example.com/ledger/internal/engine/codes"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

var errThinSalvage = fmt.Errorf("%w: a salvage cannot be thin, because it must read every segment to find the losses",
	stream.ErrOption)

// leaveInBucket chooses the segments that a thin restore does not fetch, and warns of those whose objects are
// missing. The stream works without them, and a read of their records fails.
func (r *restore) leaveInBucket(ctx context.Context, files map[string][]byte, drops metafile.Drops) error {
	if len(r.stream.Tier) == 0 {
		return fmt.Errorf("%w: a thin restore could not read the records that it leaves in the bucket", ErrNotTiered)
	}
	reasons, err := r.droppedByPolicy(files)
	if err != nil {
		return err
	}
	for _, d := range drops.Ranges {
		if !d.Tiered() {
			continue
		}
		for _, e := range r.survey.entries[find(r.survey.entries, d.From):find(r.survey.entries, d.To)] {
			reasons[e.First] = d.Reason
		}
	}
	now, windowStart := time.Now().UTC(), r.windowStart()
	var objects []wanted
	for i, e := range r.survey.entries {
		reason, leave := reasons[e.First]
		leave = leave && e.header().MaxTime <= windowStart
		if !leave || i == len(r.survey.entries)-1 { // a writer continues from the newest segment
			continue
		}
		r.leave(e, reason, now)
		objects = append(objects, e.wanted())
	}
	c := &check{survey: r.survey, o: VerifyOptions{Quick: true}, progress: r.o.OnProgress}
	if err := c.all(ctx, objects); err != nil {
		return err
	}
	for _, p := range c.report.Problems {
		r.store.warn.damaged(p)
	}
	r.report.Tiered = len(objects)
	return codes.Forget(r.dest) // dest may have the remains of another copy
}

func (r *restore) leave(e manifestEntry, reason string, at time.Time) {
	r.left = r.left.Add(metafile.Drop{From: e.First, To: e.end(), Reason: reason, At: at, MaxTime: e.header().MaxTime})
}

// leaveUnreadable leaves a segment in the bucket that a thin restore could not fetch. It can be read once its object
// is repaired, or restored from an archive storage class.
func (r *restore) leaveUnreadable(e manifestEntry, err error) {
	r.store.warn.damaged(fmt.Errorf("the records [%d, %d) stay in the bucket: %w", e.First, e.end(), err))
	r.mu.Lock()
	defer r.mu.Unlock()
	reason := metafile.ReasonTiered + ": unreadable during a thin restore"
	r.leave(e, reason, time.Now().UTC())
	r.report.Tiered++
}

// droppedByPolicy returns the reasons for which the stream's retention would now drop segments, by their first
// records. A stream with tamper evidence signs each drop, and a restore has no key, so its policy drops nothing here.
func (r *restore) droppedByPolicy(files map[string][]byte) (map[uint64]string, error) {
	reasons := make(map[uint64]string)
	if r.stream.Evidence {
		return reasons, nil
	}
	consumed, held, err := r.consumerLimits(files)
	if err != nil {
		return nil, err
	}
	total := retention.Totals{Consumed: consumed}
	var sealed []retention.Segment
	for _, e := range r.survey.entries {
		h := e.header()
		sealed = append(sealed, retention.Segment{First: e.First, End: e.end(), MinTime: h.MinTime, MaxTime: h.MaxTime,
			SealedAt: h.SealedAt, Bytes: e.Size})
		total.Records += e.Count
		total.Bytes += e.Size
	}
	for _, x := range r.tail {
		total.Records += x.end - x.first
		total.Bytes += int64(len(x.rows))
	}
	unit := r.stream.Versions().Newest().Stored.Unit()
	for _, d := range r.stream.Retention.Select(sealed, total, time.Now(), unit) {
		if d.End <= held {
			reasons[d.First] = metafile.ReasonTiered + ": " + d.Reason
		}
	}
	return reasons, nil
}

// consumerLimits returns retention.Totals.Consumed, and the sequence number from which consumers hold the records.
func (r *restore) consumerLimits(files map[string][]byte) (consumed, held uint64, _ error) {
	var positions []uint64
	held = r.end
	for name, b := range files {
		if !isConsumerFile(name) {
			continue
		}
		c, err := metafile.DecodeConsumer(name, b)
		if err != nil {
			return 0, 0, err
		}
		position := min(c.Position, r.end)
		positions = append(positions, position)
		held = min(held, r.end-min(r.end-position, c.Hold))
	}
	if len(positions) > 0 {
		consumed = slices.Min(positions)
	}
	return consumed, held, nil
}

// describeLeft writes the catalogue and the summary of codes, so that work on the restored records needs no bucket.
func (r *restore) describeLeft(ctx context.Context, b bucket.Bucket) error {
	t, err := Open(r.dest, b, r.o)
	if err != nil {
		return err
	}
	t.see(r.root)
	t.updateCatalogue(ctx)
	return t.summarizeAll(ctx)
}
