package tier

import (
	"context"
	"errors"
	"slices"
	"sort"
	"strings"
	"time"

	"example.com/ledger/tier/bucket"
)

// supersededMax bounds the superseded small files that a root lists as dying. Every root supersedes
// some, so where nothing can be deleted for years the root would otherwise outgrow rootMax.
const supersededMax = 256

const filesPrefix = "files/"

// forgetSuperseded drops the oldest dying small files beyond supersededMax. sweepFiles finds them again.
func (r *manifest) forgetSuperseded() {
	extra := -supersededMax
	for _, d := range r.Dying {
		if strings.HasPrefix(d.Key, filesPrefix) {
			extra++
		}
	}
	r.Dying = slices.DeleteFunc(r.Dying, func(d doomed) bool {
		if extra <= 0 || !strings.HasPrefix(d.Key, filesPrefix) {
			return false
		}
		extra--
		return true
	})
}

// rootOlderThan returns the newest root that is older than grace, or nil.
func (t *Tier) rootOlderThan(ctx context.Context, newest *manifest, grace time.Duration) (*manifest, error) {
	now, err := t.serverTime(ctx, newest.Number)
	old := sort.Search(int(newest.Number), func(i int) bool {
		if err != nil {
			return true
		}
		o, failed := t.store.locate(ctx, rootKey(uint64(i+1)))
		if !errors.Is(failed, bucket.ErrNotFound) { // a root that is gone is old
			err = failed
		}
		return failed == nil && now.Sub(o.Modified) < grace
	})
	if err != nil || old == 0 {
		return nil, err
	}
	return t.store.rootOrNone(ctx, uint64(old))
}

// sweepFiles deletes the small files that were already superseded in the newest root that is older
// than grace. An upload never uses such a key again.
func (t *Tier) sweepFiles(ctx context.Context, newest *manifest, grace time.Duration, report *ExpireReport) error {
	root, err := t.rootOlderThan(ctx, newest, grace)
	if root == nil {
		return err
	}
	listed := make(map[string]bool)
	for _, f := range slices.Concat(root.Files, newest.Files) { // a repair may have gone back to older files
		listed[f.key()] = true
	}
	for _, d := range newest.Dying {
		listed[d.Key] = true
	}
	for o, err := range t.store.b.List(ctx, t.store.prefix+filesPrefix) {
		key := strings.TrimPrefix(o.Key, t.store.prefix)
		if err != nil || key > (objectRef{Root: root.Number + 1}).key() {
			return err
		}
		if listed[key] {
			continue
		}
		if err := t.deleteOne(ctx, key, report); errors.Is(err, bucket.ErrLocked) {
			return nil // the later ones are locked for longer
		} else if err != nil {
			return err
		}
	}
	return nil
}
