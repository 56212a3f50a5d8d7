package tier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"example.com/ledger/tier/bucket"
)

// deleteDying deletes the objects whose grace is over, and takes them out of next. What can't be
// deleted yet stays in it.
func (t *Tier) deleteDying(ctx context.Context, next *Root, grace time.Duration, report *ExpireReport) error {
	now, err := t.serverTime(ctx, next.Number-1)
	if err != nil {
		return err
	}
	var left []Doomed
	since := make(map[uint64]time.Time) // when a root was stored
	for _, d := range next.Dying {
		if _, ok := since[d.Root]; !ok && d.Root < next.Number {
			o, err := t.store.locate(ctx, rootKey(d.Root))
			if err != nil && !errors.Is(err, bucket.ErrNotFound) { // an old root that is gone is old enough
				return err
			}
			since[d.Root] = o.Modified
		}
		if at, ok := since[d.Root]; !ok || now.Sub(at) < grace {
			left = append(left, d)
			continue
		}
		switch err := t.deleteObject(ctx, d, report); {
		case errors.Is(err, bucket.ErrLocked):
			report.Locked++
			left = append(left, d)
		case err != nil:
			return err
		}
	}
	next.Dying = left
	return nil
}

// deleteObject deletes an object, and of a part first the segments that it lists.
func (t *Tier) deleteObject(ctx context.Context, d Doomed, report *ExpireReport) error {
	es, err := t.store.dyingEntries(ctx, d)
	if err != nil {
		return err
	}
	for _, e := range es {
		if err := t.deleteOne(ctx, e.key(), report); err != nil {
			return err
		}
	}
	return t.deleteOne(ctx, d.Key, report)
}

// dyingEntries returns the segments that die with an object: none unless it is a part that is still there.
func (s *store) dyingEntries(ctx context.Context, d Doomed) ([]Entry, error) {
	if !strings.HasPrefix(d.Key, "parts/") {
		return nil, nil
	}
	packed, err := s.whole(ctx, d.Key, rootMax)
	if errors.Is(err, bucket.ErrNotFound) {
		return nil, nil // an expiry died after it
	}
	if err != nil {
		return nil, err
	}
	es, err := decodeEntries(d.SHA256, packed)
	if err != nil {
		return nil, s.corrupt(d.Key, err)
	}
	return es, nil
}

// deleteOne deletes an object with all its versions and delete markers.
func (t *Tier) deleteOne(ctx context.Context, key string, report *ExpireReport) error {
	s := t.store
	o, absent := s.head(ctx, key)
	if absent != nil && !errors.Is(absent, bucket.ErrNotFound) {
		return absent
	}
	if absent == nil {
		if err := s.deleteVersion(ctx, key, o.Version); err != nil {
			return err
		}
	}
	others, err := s.versionsOf(ctx, key)
	if unlistable(err) && !errors.Is(absent, bucket.ErrHidden) {
		err = nil // nothing shows that there are others
	}
	if err != nil {
		return err
	}
	// Markers go last, so that an object that stays locked does not reappear.
	found := absent == nil
	for _, markers := range []bool{false, true} {
		for _, v := range others {
			if v.Marker != markers {
				continue
			}
			if err := s.deleteVersion(ctx, key, cmp.Or(v.Version, "null")); err != nil {
				return err
			}
			found = found || !v.Marker
		}
	}
	if found {
		report.Deleted++
	}
	return nil
}

func (s *store) deleteVersion(ctx context.Context, key, version string) error {
	return s.retry.do(ctx, func() error { return s.b.Delete(ctx, s.prefix+key, version) })
}

// versionsOf returns the versions and delete markers of a key: none in a store without versions.
func (s *store) versionsOf(ctx context.Context, key string) (versions []bucket.Version, err error) {
	if s.versions == nil {
		return nil, nil
	}
	err = s.retry.do(ctx, func() error {
		versions, err = s.versions.versionsOf(ctx, s.prefix+key)
		return err
	})
	return versions, err
}

// serverTime returns the time by the bucket's clock, which is the one that counts.
func (t *Tier) serverTime(ctx context.Context, root uint64) (time.Time, error) {
	if err := t.store.writeHint(ctx, root); err != nil {
		return time.Time{}, err
	}
	o, err := t.store.head(ctx, hintKey)
	if err == nil && o.Modified.IsZero() {
		err = fmt.Errorf("%s doesn't say when an object was stored", t.store.b)
	}
	return o.Modified, err
}

// deleteRoots deletes old roots, the oldest first: there is no gap in what stays.
func (t *Tier) deleteRoots(ctx context.Context, newest *Root) error {
	now, err := t.serverTime(ctx, newest.Number)
	if err != nil {
		return err
	}
	var old []string
	err = t.store.retry.do(ctx, func() error {
		old = old[:0]
		for o, err := range t.store.b.List(ctx, t.store.prefix+rootPrefix) {
			if err != nil || now.Sub(o.Modified) < rootsKept || o.Key >= t.store.prefix+rootKey(newest.Number) {
				return err
			}
			old = append(old, strings.TrimPrefix(o.Key, t.store.prefix))
		}
		return nil
	})
	for _, key := range old {
		if err == nil {
			err = t.deleteOne(ctx, key, new(ExpireReport))
		}
	}
	if errors.Is(err, bucket.ErrLocked) {
		return nil // a later expiry continues
	}
	return err
}
