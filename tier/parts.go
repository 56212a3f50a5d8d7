package tier

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"example.com/ledger/tier/bucket"
)

// Each upload stores a whole root, so a root keeps only its newest entries. The others go to small parts, which are
// merged when they would fill one.
//
// A part that is merged or rewritten must never join Root.Dying: every release deletes a dying part together with
// all the segments that it lists. sweepParts deletes such parts alone.

const (
	rootEntriesMax = 16
	partsPrefix    = "parts/"
)

// moveToParts stores the entries that next has no room for.
func (t *Tier) moveToParts(ctx context.Context, next *manifest) error {
	full := t.o.entriesMax
	room := min(rootEntriesMax, full)
	for len(next.Entries) > room {
		n := min(full, (len(next.Entries)-1)/room*room)
		var merged []manifestEntry
		if from, count := smallParts(next.Parts, full); count+n >= full {
			var err error
			merged, err = t.store.entriesOf(ctx, next.Parts[from:])
			switch {
			case err == nil:
				next.Parts, n = next.Parts[:from], full-count
			case damage(err): // must not keep new records out of the bucket
				t.store.warn.damaged(err)
			default:
				return err
			}
		}
		p, err := t.store.putPart(ctx, append(merged, next.Entries[:n]...))
		if err != nil {
			return err
		}
		next.Parts = append(next.Parts, p)
		next.Entries = next.Entries[n:]
	}
	return nil
}

// smallParts returns where the last parts begin that together have fewer than full entries, and how many they have.
func smallParts(parts []manifestPart, full int) (from, count int) {
	from = len(parts)
	for from > 0 && count+parts[from-1].Count < full {
		from--
		count += parts[from].Count
	}
	return from, count
}

func (s *store) entriesOf(ctx context.Context, parts []manifestPart) (all []manifestEntry, _ error) {
	for _, p := range parts {
		es, err := s.part(ctx, p)
		if err != nil {
			return nil, err
		}
		all = append(all, es...)
	}
	return all, nil
}

func (s *store) putPart(ctx context.Context, es []manifestEntry) (manifestPart, error) {
	p, packed, err := encodePart(es)
	if err != nil {
		return p, err
	}
	return p, s.putBytes(ctx, p.key(), packed)
}

// sweepParts deletes the parts that were replaced more than grace ago, and none of their segments.
func (t *Tier) sweepParts(ctx context.Context, newest *manifest, grace time.Duration, report *ExpireReport) error {
	old, err := t.rootOlderThan(ctx, newest, grace)
	if old == nil {
		return err
	}
	stored, err := t.store.locate(ctx, rootKey(old.Number))
	if err != nil {
		return err
	}
	listed := make(map[string]bool)
	for _, p := range slices.Concat(old.Parts, newest.Parts) {
		listed[p.key()] = true
	}
	for _, d := range newest.Dying {
		listed[d.Key] = true
	}
	for o, err := range t.store.b.List(ctx, t.store.prefix+partsPrefix) {
		if err != nil {
			return err
		}
		key := strings.TrimPrefix(o.Key, t.store.prefix)
		if listed[key] || old.pending(key) || !o.Modified.Before(stored.Modified) {
			continue
		}
		if err := t.deleteOne(ctx, key, report); errors.Is(err, bucket.ErrLocked) {
			return nil // a later expiry continues
		} else if err != nil {
			return err
		}
	}
	return nil
}
