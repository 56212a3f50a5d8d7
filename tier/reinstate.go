package tier

// This file takes back an expiry when the setting in force keeps its records. It looks only at the present state, and
// not at how the setting has changed, so it also undoes the work of a wrong clock, and finishes after any failure.

import (
	"context"
	"errors"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// reinstatable returns the expired segments that the setting keeps, from the newest down. A root has no holes, so
// they end where a segment has no copy left. Retention still keeps the local ones below that.
func (t *Tier) reinstatable(ctx context.Context, root *manifest) ([]*expiredSegment, error) {
	if root.lapsedFrom() == root.Floor {
		return nil, nil
	}
	life, err := t.lifetime(ctx, root)
	if err != nil {
		return nil, err
	}
	found, err := t.findExpired(ctx, root, life.cutoff)
	if err != nil {
		return nil, err
	}
	drops, err := t.readDrops()
	if err != nil {
		return nil, err
	}
	from := max(found.keptFrom(life.cutoff, root.Floor), root.lapsedFrom())
	var chosen []*expiredSegment
	for end := root.Floor; end > from; {
		s := found[end]
		if s != nil && s.first >= from {
			chosen = append(chosen, s)
			end = s.first
			continue
		}
		neverUploaded := func(d metafile.Drop) bool { return !inBucket(d) && d.From < end && end <= d.To }
		i := slices.IndexFunc(drops.Ranges, neverUploaded)
		if i < 0 {
			break
		}
		end = drops.Ranges[i].From
	}
	return chosen, nil
}

// reinstatableRange returns the records of the reinstatable segments.
func (t *Tier) reinstatableRange(ctx context.Context, root *manifest) (none stream.Range, _ error) {
	chosen, err := t.reinstatable(ctx, root)
	if err != nil || len(chosen) == 0 {
		return none, err
	}
	return stream.Range{From: stream.Seq(chosen[len(chosen)-1].first), To: stream.Seq(root.Floor)}, nil
}

// reinstate lists the reinstatable segments again in a new root, none below limit, and returns their records.
func (t *Tier) reinstate(ctx context.Context, base *manifest, limit uint64) (none stream.Range, _ error) {
	chosen, err := t.reinstatable(ctx, base)
	if err != nil {
		return none, err
	}
	var entries []manifestEntry
	for _, s := range chosen {
		if s.first < limit {
			break
		}
		e, err := t.entryOf(ctx, s)
		if damage(err) {
			t.store.warn.warn("expired records cannot be brought back", Problem{segmentsPrefix, s.first, s.end, err})
			break
		}
		if err != nil {
			return none, err
		}
		entries = append(entries, e)
	}
	if len(entries) == 0 {
		return none, nil
	}
	slices.Reverse(entries)
	next, err := t.withEarlier(ctx, base, entries)
	if err != nil {
		return none, err
	}
	back := stream.Range{From: stream.Seq(next.Floor), To: stream.Seq(base.Floor)}
	if err := t.commitSigned(ctx, base, next, tierapi.Reinstatement(back)); err != nil {
		return none, err
	}
	if !t.replicated() { // a node summarizes when it applies a drop
		t.summarize(ctx, nil)
	}
	t.o.Logger.Info("expired records are back in the bucket", "stream", t.dir, "from", back.From, "to", back.To)
	return back, nil
}

// entryOf returns the entry of an expired segment, and stores the segment if only this disk has it.
func (t *Tier) entryOf(ctx context.Context, s *expiredSegment) (manifestEntry, error) {
	if s.entry != nil {
		return *s.entry, nil
	}
	err := bucket.ErrNotFound
	if s.local != nil {
		var e manifestEntry
		if e, err = t.storeSegment(ctx, *s.local); !damage(err) {
			return e, err
		}
	}
	if s.object.key == "" {
		return manifestEntry{}, err
	}
	return t.describeStray(ctx, s.object)
}

// withEarlier returns the root after base, which also lists entries below its floor.
func (t *Tier) withEarlier(ctx context.Context, base *manifest, entries []manifestEntry) (*manifest, error) {
	next := base.clone()
	next.Number++
	next.Floor = entries[0].First
	next.Lapsed = next.Floor - base.lapsedFrom()
	var parts []manifestPart
	for es := range slices.Chunk(entries, t.o.entriesMax) {
		p, err := t.store.putPart(ctx, es)
		if err != nil {
			return nil, err
		}
		parts = append(parts, p)
	}
	next.Parts = append(parts, next.Parts...)
	next.compressed = next.compressed || slices.ContainsFunc(entries, func(e manifestEntry) bool { return e.Compressed != nil })
	return next, errors.Join(t.spareSegments(ctx, next), t.relistTables(ctx, next))
}

// spareSegments takes the segments from the floor on out of next.Dying. Every release deletes a dying part with all
// that it lists, so a part that straddles the floor is replaced by its lower segments.
func (t *Tier) spareSegments(ctx context.Context, next *manifest) error {
	var dying []doomed
	for _, d := range next.Dying {
		first, hasRecords := d.firstRecord()
		if hasRecords && first >= next.Floor {
			continue
		}
		es, err := t.store.dyingEntries(ctx, d)
		if damage(err) { // it might list a segment that is back; sweepSegments finds the others
			continue
		}
		if err != nil {
			return err
		}
		below := find(es, next.Floor)
		if below == len(es) {
			dying = append(dying, d)
			continue
		}
		for _, e := range es[:below] {
			dying = append(dying, doomed{Key: e.key(), SHA256: e.objectSum(), Root: d.Root})
		}
	}
	next.Dying = dying
	return nil
}

// relistTables lists the dying tables again that have records from the floor on. Package tables writes those again
// that have been deleted.
func (t *Tier) relistTables(ctx context.Context, next *manifest) error {
	for i, d := range slices.Backward(next.Dying) {
		b, ok := ParseTableKey(d.Key)
		if !ok || b.Schema != next.TableSchema || b.End <= next.Floor {
			continue
		}
		next.Dying = slices.Delete(next.Dying, i, i+1) // a table that is written again may have the same key
		o, err := t.store.head(ctx, d.Key)
		if damage(err) {
			continue
		}
		if err != nil {
			return err
		}
		b.Size = o.Size
		if len(next.Tables) == 0 || b.End == next.Tables[0].First {
			next.Tables = slices.Insert(next.Tables, 0, b)
		}
	}
	return nil
}

// reinstateFrom is reinstate on the newest root.
func (t *Tier) reinstateFrom(ctx context.Context, limit uint64) (back stream.Range, err error) {
	err = t.onNewestRoot(ctx, func(base *manifest) (err error) {
		back, err = t.reinstate(ctx, base, limit)
		return err
	})
	return back, t.failed("bring back expired records", err)
}

// lapsedFrom returns where the records begin that a setting has expired, and may bring back. They end at the floor.
func (r *manifest) lapsedFrom() uint64 { return max(r.erasedEnd(), r.Floor-min(r.Floor, r.Lapsed)) }

// erasedEnd returns the end of the records that never come back, or that this bucket never had.
func (r *manifest) erasedEnd() uint64 {
	end := r.Erased
	if r.Start != nil {
		end = max(end, *r.Start)
	}
	return min(end, r.Floor)
}

// unerased returns the expired records that are not known to be erased.
func (r *manifest) unerased() journal.Range { return journal.Range{From: r.erasedEnd(), To: r.Floor} }
