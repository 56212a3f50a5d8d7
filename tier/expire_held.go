package tier

import (
	"context"
	"fmt"
	"slices"
	"time"

	"example.com/ledger/internal/base/timemath"
)

// heldBack says what keeps records in the bucket that the directory's setting excludes, or returns "". An expiry only
// raises the floor, so one segment with a late time keeps all that follow it.
func (t *Tier) heldBack(ctx context.Context, root *manifest, life lifetime) (string, error) {
	if life.days != life.wanted {
		return t.needsAdoption(life), nil
	}
	if life.days == 0 {
		return "", nil
	}
	spans, err := t.store.firstKept(ctx, root, life.cutoff)
	if err != nil || len(spans) == 0 {
		return "", err
	}
	// Times that are out of order by less than a day are usual, and delay nothing by more than one expiry.
	perSecond := t.info.Schema.Unit().PerSecond()
	overdue := timemath.DaysBefore(life.now.Add(-expireEvery), life.days, perSecond)
	tomorrow := timemath.Ceil(life.now.Add(expireEvery), perSecond)
	obstacle := spans[0]
	var held uint64
	for _, s := range spans[1:] {
		if s.MaxTime < overdue {
			held += s.End - s.First
		}
	}
	if held == 0 && (obstacle.MaxTime < tomorrow || obstacle.MinTime >= overdue) {
		return "", nil
	}
	at := timemath.Time(obstacle.MaxTime, perSecond).Format(time.RFC3339)
	return fmt.Sprintf("a record among [%d, %d) has the time %s, which keeps them and %d later records that are older "+
		"than %d days", obstacle.First, obstacle.End, at, held, life.days), nil
}

// firstKept returns the bounds of the records from the first segment that a cutoff keeps. The others are summed up
// by their parts.
func (s *store) firstKept(ctx context.Context, root *manifest, cutoff int64) ([]manifestPart, error) {
	kept := func(p manifestPart) bool { return p.MaxTime >= cutoff }
	spans := append(slices.Clone(root.Parts), boundsOf(root.Entries)...)
	i := slices.IndexFunc(spans, kept)
	if i < 0 {
		return nil, nil
	}
	if i >= len(root.Parts) || spans[i].MinTime >= cutoff {
		return spans[i:], nil
	}
	es, err := s.part(ctx, spans[i])
	if err != nil {
		return nil, err
	}
	spans = append(boundsOf(es), spans[i+1:]...)
	return spans[max(0, slices.IndexFunc(spans, kept)):], nil
}

// boundsOf returns the records and times of each entry.
func boundsOf(es []manifestEntry) []manifestPart {
	spans := make([]manifestPart, len(es))
	for i, e := range es {
		h := e.header()
		spans[i] = manifestPart{First: e.First, End: e.end(), MinTime: h.MinTime, MaxTime: h.MaxTime}
	}
	return spans
}
