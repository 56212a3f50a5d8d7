package tier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/tier/bucket"
)

// deleteDying deletes the objects whose grace is over, and takes them out of next. It spares the segments from
// deletable on.
//
// A lock may last for years, and each day adds objects. So a locked object leaves the root too if a sweep finds it
// again, and the later ones of its kind are not tried.
func (x *expiry) deleteDying(ctx context.Context, deletable uint64) error {
	var left []doomed
	locked := make(map[string]bool) // by folder
	for _, d := range x.next.Dying {
		_, hasRecords := d.firstRecord()
		isDue, needsProof := x.due[d.Root], hasRecords && deletable < x.base.Floor
		if !isDue || (needsProof && !x.below(ctx, d, deletable)) {
			left = append(left, d)
			continue
		}
		folder := path.Dir(d.Key)
		if !locked[folder] {
			err := x.t.deleteObject(ctx, d, &x.report)
			if err == nil {
				continue
			}
			if !errors.Is(err, bucket.ErrLocked) {
				return err
			}
			locked[folder] = true
		}
		if hasRecords && x.next.Start != nil {
			continue // sweepSegments counts them
		}
		x.report.Locked++
		if folder+"/" != filesPrefix {
			left = append(left, d)
		}
	}
	x.next.Dying = left
	return nil
}

// below reports whether a dying segment or part is known to have only records below end.
func (x *expiry) below(ctx context.Context, d doomed, end uint64) bool {
	if s, ok := parseStray(d.Key); ok {
		return s.end <= end
	}
	es, err := x.t.store.dyingEntries(ctx, d)
	return err == nil && find(es, end) == len(es)
}

// pastGrace returns the numbers of the roots whose dying objects have had their grace, by the bucket's clock.
func (x *expiry) pastGrace(ctx context.Context) (map[uint64]bool, error) {
	due := make(map[uint64]bool)
	for _, d := range x.base.Dying {
		if _, known := due[d.Root]; known {
			continue
		}
		o, err := x.t.store.locate(ctx, rootKey(d.Root))
		if err != nil && !errors.Is(err, bucket.ErrNotFound) { // an old root that is gone is old enough
			return nil, err
		}
		due[d.Root] = x.bucketTime.Sub(o.Modified) >= x.o.Grace
	}
	return due, nil
}

// sweepSegments deletes the expired segments that are older than all dying ones. They were locked when their grace
// ended. It stops at one that the setting keeps, which findExpired can miss if times are out of order.
func (x *expiry) sweepSegments(ctx context.Context, newest *manifest) error {
	if newest.Start == nil { // an unlisted segment may then be the only copy of records that never expired
		return nil
	}
	objects, err := x.t.store.segmentsIn(ctx, journal.Range{From: *newest.Start, To: newest.firstDying()})
	if err != nil {
		return err
	}
	left, err := deleteUnlocked(objects, func(s stray) error { return x.deleteExcluded(ctx, newest, s) })
	if errors.Is(err, errKept) {
		return nil
	}
	if err != nil || len(left) == 0 {
		return err
	}
	x.report.Locked += len(left)
	x.report.Held = cmp.Or(x.report.Held, fmt.Sprintf("a lock keeps %d expired segments, with records of [%d, %d)",
		len(left), left[0].first, left[len(left)-1].end))
	return nil
}

var errKept = errors.New("the setting keeps the segment")

// deleteExcluded deletes an expired segment if it was erased or the setting excludes it, and is errKept otherwise.
func (x *expiry) deleteExcluded(ctx context.Context, newest *manifest, s stray) error {
	if s.end > newest.erasedEnd() {
		latest, err := x.t.newestTimeIn(ctx, s)
		if err != nil {
			return err
		}
		if latest >= x.life.cutoff {
			x.report.Held = fmt.Sprintf("the expired records [%d, %d) are newer than those after them, and the "+
				"bucket keeps records %s, so their object stays", s.first, s.end, describeDays(x.life.days))
			return errKept
		}
	}
	return x.t.deleteOne(ctx, s.key, &x.report)
}

// deleteUnlocked deletes what it can of objects, and returns the others. Locks end in the order of the uploads, and a
// legal hold covers a range. So after a locked object it takes steps that double, and when it finds a free one, it
// goes back to the end of the locked ones.
func deleteUnlocked(objects []stray, remove func(stray) error) (left []stray, _ error) {
	for step := 1; len(objects) > 0; {
		skipped := objects[:min(step, len(objects))]
		objects = objects[len(skipped):]
		n := len(skipped)
		for ; n > 0; n-- {
			err := remove(skipped[n-1])
			if errors.Is(err, bucket.ErrLocked) {
				break
			}
			if err != nil {
				return nil, err
			}
		}
		left = append(left, skipped[:n]...)
		step *= 2
		if n < len(skipped) {
			step = 1
		}
	}
	return left, nil
}

// deleteObject deletes an object, and of a part first the segments that it lists.
func (t *Tier) deleteObject(ctx context.Context, d doomed, report *ExpireReport) error {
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
func (s *store) dyingEntries(ctx context.Context, d doomed) ([]manifestEntry, error) {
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
func (t *Tier) deleteRoots(ctx context.Context, newest *manifest) error {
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
