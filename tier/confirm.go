package tier

import (
	"context"

	"example.com/ledger/retention"
	"golang.org/x/sync/errgroup"
)

// Confirm returns those of the chosen segments that may be dropped here: the newest root lists
// them as they are on this disk, and the bucket returns the checksum of each object. Retention calls it
// before it drops segments. Errors: ErrFenced, ErrForked and those of requests; then nothing may be.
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

func (t *Tier) confirm(ctx context.Context, s State, chosen []retention.Dropped) ([]retention.Dropped, error) {
	root, err := t.refresh(ctx)
	if err != nil || root == nil {
		return nil, err
	}
	if err := t.checkOwner(s, root); err != nil {
		return nil, err
	}
	t.updateCatalogue(ctx)
	v := &view{store: t.store, root: root}
	there := make([]bool, len(chosen))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(requestsTogether)
	for i, d := range chosen {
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
	if d.End <= v.root.Floor {
		return true, nil // it was there, and has expired by the policy of the bucket
	}
	e, ok, err := v.at(ctx, d.First)
	if err != nil || !ok || e.First != d.First || e.end() != d.End {
		return false, err
	}
	f, err := t.openLocal(d.First)
	if err != nil {
		return false, err
	}
	if err := v.compare(ctx, f.Header()); err != nil {
		return false, err
	}
	o, err := t.store.head(ctx, e.key())
	if err != nil {
		return false, err
	}
	return t.store.matches(ctx, e.key(), o, e.objectSize(), e.objectSum())
}
