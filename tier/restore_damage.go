package tier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
	"example.com/ledger/tier/bucket"
)

// reasonMissing is in drops.json for the records that a salvage could not restore.
const reasonMissing = metafile.ReasonLoss + ": missing from the bucket"

// Salvage is Restore of a damaged archive. It restores what is left, logs each loss as a warning, and
// names missing records in drops.json. It needs a root and its stream.json. After a lost root, the
// other small files can be older than the last records. See RestoreReport.Damaged.
func Salvage(ctx context.Context, b bucket.Bucket, id, dest string, o Options) (RestoreReport, error) {
	return restoreStream(ctx, b, id, dest, o, true)
}

// tolerate returns err, unless it is damage that a salvage passes over.
func (r *restore) tolerate(err error) error {
	if !r.salvage || !damage(err) {
		return err
	}
	r.store.warn.damaged(err)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.Damaged = true
	return nil
}

// inspect surveys the bucket, and warns of damage that the restore does not depend on.
func (r *restore) inspect(ctx context.Context) (err error) {
	if r.survey, err = r.store.survey(ctx, 0); err != nil {
		return err
	}
	if r.root = r.survey.root; r.root == nil {
		if r.survey.lost != nil {
			return r.survey.lost
		}
		return cmp.Or(r.store.rootless(ctx), r.store.none())
	}
	if err := r.tolerate(r.survey.rootsMissing()); err != nil {
		return err
	}
	c := &check{survey: r.survey, o: VerifyOptions{Quick: true}}
	var tables []wanted
	for _, b := range r.root.Tables {
		tables = append(tables, wanted{b.Key(), b.Size, b.SHA256, 0, 0})
	}
	if err := cmp.Or(c.all(ctx, tables), c.bookkeeping(ctx)); err != nil {
		return err
	}
	for _, p := range slices.Concat(r.survey.broken, c.report.Problems, c.report.Warnings) {
		r.store.warn.damaged(p)
	}
	return nil
}

// holes returns the records that the root should list and does not. After a lost root they include
// the segments that follow the last one.
func (r *restore) holes(drops metafile.Drops) journal.Ranges {
	holes := r.survey.holes(drops)
	if r.survey.rootsMissing() != nil {
		holes = holes.Add(r.root.End, r.sealedEnd())
	}
	return holes
}

// sealedEnd returns the end of the segments that are restored.
func (r *restore) sealedEnd() uint64 {
	end := r.root.End
	if r.survey.rootsMissing() != nil {
		for x, ok := r.survey.strayAt(end); ok; x, ok = r.survey.strayAt(end) {
			end = x.end
		}
	}
	return end
}

// fillHoles restores the unlisted segments that have the records of holes, and returns their ranges.
func (r *restore) fillHoles(ctx context.Context, drops metafile.Drops) ([]metafile.Drop, error) {
	var held []metafile.Drop
	for _, hole := range r.holes(drops) {
		var filled journal.Ranges
		for _, x := range r.survey.straysIn(hole) {
			path := filepath.Join(r.dest, segment.Name(x.first))
			e, err := r.store.fetchStray(ctx, r.fsys, x, r.stream.Versions(), r.id, path)
			if err == nil {
				filled, held = filled.Add(x.first, x.end), append(held, metafile.Drop{From: x.first, To: x.end})
				r.report.Segments++
				r.report.Bytes += e.objectSize()
			} else if err := r.tolerate(err); err != nil {
				return nil, err
			}
		}
		for _, f := range filled {
			r.store.warn.damaged(fmt.Errorf(
				"%s does not list the records [%d, %d); restored them from unlisted segments",
				r.store.name(rootKey(r.root.Number)), f.From, f.To))
		}
		for _, g := range filled.Gaps(hole.From, hole.To) {
			if err := r.tolerate(Problem{r.store.name(rootKey(r.root.Number)), g.From, g.To, errHole}); err != nil {
				return nil, err
			}
		}
		r.skipTail(hole.To)
	}
	return held, nil
}

// skipTail drops the tail's records below seq, where a hole reaches beyond the root.
func (r *restore) skipTail(seq uint64) {
	r.end = max(r.end, seq)
	r.tail = slices.DeleteFunc(r.tail, func(x tailRows) bool { return x.end <= seq })
	if len(r.tail) > 0 {
		r.tail[0] = r.tail[0].from(seq)
	}
}

// noteUncommitted warns of segments after the restored records.
func (r *restore) noteUncommitted() {
	for _, x := range r.survey.strayRecords() {
		if x.To > r.end {
			r.store.warn.damaged(Problem{r.store.name("segments/"), max(x.From, r.end), x.To,
				errors.New("no manifest lists them, so they are not restored; their upload did not finish")})
		}
	}
}
