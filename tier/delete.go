package tier

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strconv"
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
			o, err := t.store.head(ctx, rootKey(d.Root))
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
		case errors.Is(err, bucket.ErrDenied):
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
	if len(d.Key) > len("parts/") && d.Key[:len("parts/")] == "parts/" {
		packed, err := t.store.whole(ctx, d.Key, rootMax)
		if errors.Is(err, bucket.ErrNotFound) {
			return nil // an expiry died after it
		}
		if err != nil {
			return err
		}
		es, err := decodeEntries(d.SHA256, packed)
		if err != nil {
			return t.store.corrupt(d.Key, err)
		}
		for _, e := range es {
			if err := t.deleteOne(ctx, e.key(), report); err != nil {
				return err
			}
		}
	}
	return t.deleteOne(ctx, d.Key, report)
}

// deleteOne deletes the version of an object that is there.
func (t *Tier) deleteOne(ctx context.Context, key string, report *ExpireReport) error {
	o, err := t.store.head(ctx, key)
	if errors.Is(err, bucket.ErrNotFound) {
		return nil
	}
	if err == nil {
		err = t.store.retry.do(ctx, func() error { return t.store.b.Delete(ctx, t.store.prefix+key, o.Version) })
	}
	if err == nil {
		report.Deleted++
	}
	return err
}

// serverTime returns the time by the bucket's clock, which is the one that counts.
func (t *Tier) serverTime(ctx context.Context, root uint64) (time.Time, error) {
	hint := []byte(strconv.FormatUint(root, 10))
	err := t.store.retry.do(ctx, func() error {
		return t.store.b.Put(ctx, t.store.prefix+hintKey, bytes.NewReader(hint),
			bucket.PutOptions{SHA256: sha256.Sum256(hint), Overwrite: true})
	})
	if err != nil {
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
	for o, err := range t.store.b.List(ctx, t.store.prefix+"root/") {
		if err != nil {
			return err
		}
		if now.Sub(o.Modified) < rootsKept || o.Key >= t.store.prefix+rootKey(newest.Number) {
			return nil
		}
		err := t.deleteOne(ctx, o.Key[len(t.store.prefix):], new(ExpireReport))
		if errors.Is(err, bucket.ErrDenied) {
			return nil // locked: the next time
		}
		if err != nil {
			return err
		}
	}
	return nil
}
