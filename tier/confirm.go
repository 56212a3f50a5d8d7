package tier

import (
	"context"
	"math"
	"slices"

	"example.com/ledger/retention"
	"golang.org/x/sync/errgroup"
)

// Confirm returns those of the chosen segments that may be dropped here: the newest root lists
// them as they are on this disk, and the bucket returns the checksum of each object. Retention calls it
// before it drops segments. One that has expired there may go only if it was erased, or if the
// stream's present KeepDays excludes it. Errors: ErrFenced, ErrForked and those of requests; then nothing may be.
func (t *Tier) Confirm(ctx context.Context, chosen []retention.Dropped) ([]retention.Dropped, error) {
	var sure []retention.Dropped
	err := t.withTurn(ctx, func() (err error) {
		sure, err = t.confirm(ctx, t.state, chosen)
		if len(sure) > 0 {
			t.summarize(ctx, sure)
		}
		return err
	})
	return sure, t.failed("confirm", err)
}

func (t *Tier) confirm(ctx context.Context, s tierState, chosen []retention.Dropped) ([]retention.Dropped, error) {
	root, err := t.refresh(ctx)
	if err != nil || root == nil {
		return nil, err
	}
	if err := t.checkOwner(s, root); err != nil {
		return nil, err
	}
	t.updateCatalogue(ctx)
	life, err := t.lifetime(ctx, root)
	if err != nil {
		return nil, err
	}
	lapsed := func(d retention.Dropped) bool {
		return d.End > root.Erased && d.End <= root.Floor && d.MaxTime < life.cutoff
	}
	if slices.ContainsFunc(chosen, lapsed) { // the local files may be their last copies
		if _, err := t.checkClock(ctx, root); err != nil { // doubt keeps them
			life.cutoff = math.MinInt64
		}
	}
	v := &view{store: t.store, root: root}
	there := make([]bool, len(chosen))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(requestsTogether)
	for i, d := range chosen {
		if d.End <= root.Floor {
			there[i] = d.End <= root.Erased || lapsed(d)
			continue
		}
		g.Go(func() (err error) {
			there[i], err = t.confirmOne(ctx, v, d)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	var sure []retention.Dropped
	for i, d := range chosen {
		if there[i] {
			sure = append(sure, d)
		}
	}
	return sure, nil
}

// confirmOne reports whether the bucket has a segment. Doubt is no error: it keeps the segment.
func (t *Tier) confirmOne(ctx context.Context, v *view, d retention.Dropped) (bool, error) {
	entries, err := v.covering(ctx, d.First, d.End)
	if err != nil || entries == nil {
		return false, err
	}
	f, err := t.openLocal(d.First)
	if err != nil || f.Header().End() != d.End {
		return false, err
	}
	if err := t.compareLocal(ctx, v, f.Header()); err != nil {
		return false, err
	}
	for _, e := range entries {
		o, err := t.store.head(ctx, e.key())
		if err != nil {
			return false, err
		}
		if same, err := t.store.matches(ctx, e.key(), o, e.objectSize(), e.objectSum()); err != nil || !same {
			return false, err
		}
	}
	return true, nil
}
