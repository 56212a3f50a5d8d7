package tier

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// A RepairReport is what Repair did, or would do.
type RepairReport struct {
	Root     uint64         // the new root's number; 0 if none was needed
	Relisted []stream.Range // records that the newest root did not list
	Uploaded []stream.Range // listed records whose segments were stored again
}

// Repair commits a root that replaces lost roots, parts and small files, and that lists the records of
// holes again. It replaces corrupt objects of which this disk has a good copy, and reads them to find out.
// It takes segments from this disk, or from the bucket's unlisted ones after checking them.
// It fills a bucket that has lost the whole stream only if this disk has all records; otherwise that is
// ErrUnavailable. It removes no delete marker, and leaves what it cannot repair for Verify to report.
// The stream may be open for writing. With dryRun it changes nothing. Errors: ErrNone, ErrFenced, ErrForked.
func (t *Tier) Repair(ctx context.Context, dryRun bool) (RepairReport, error) {
	if t.replicated() && !dryRun {
		return RepairReport{}, t.failed("repair", errReplicated)
	}
	var report RepairReport
	err := t.withTurn(ctx, func() (err error) {
		report, err = t.repair(ctx, dryRun, t.withSource)
		return err
	})
	if err == nil && !dryRun {
		err = t.uploadState(ctx, new(UploadReport))
	}
	return report, t.failed("repair", err)
}

// repair is Repair with the turn taken. open supplies the small files.
func (t *Tier) repair(ctx context.Context, dryRun bool, open func(func(*source) error) error) (RepairReport, error) {
	for {
		r := &repair{t: t, dryRun: dryRun, open: open}
		if err := r.run(ctx); !errors.Is(err, errOutrun) {
			return r.report, err
		}
	}
}

type repair struct {
	*survey
	t      *Tier
	dryRun bool
	afresh bool // the bucket has lost the whole stream
	open   func(func(*source) error) error
	report RepairReport

	otherObjects bool // a segment was stored again, with another time of sealing or by another compressor
}

func (r *repair) run(ctx context.Context) error {
	local, err := r.t.readStored()
	if err != nil {
		return err
	}
	if r.survey, err = r.t.survey(ctx); err != nil {
		return err
	}
	rootless := r.root == nil
	if err := r.recognize(ctx, local); err != nil {
		return err
	}
	if err := r.own(); err != nil {
		return err
	}
	erased, err := r.store.readErased(ctx)
	if err != nil {
		return err
	}
	if rootless || r.lost != nil {
		r.repeatErasure(erased)
	}
	if err := r.uploadAgain(ctx); err != nil {
		return err
	}
	base := r.root.clone()
	base.Number, base.Parts, base.Entries = r.number(), nil, slices.Clone(r.entries)
	for _, hole := range r.holes(local.drops) {
		base.End = max(base.End, hole.To) // what cannot be filled stays a hole, and uploads continue after it
	}
	holes := r.holes(local.drops).Add(base.End, max(base.End, local.end))
	for _, hole := range holes {
		if hole.From < base.Floor {
			hole.From = max(hole.From, min(erased, base.Floor))
		}
		if err := r.fill(ctx, base, hole); err != nil {
			return err
		}
	}
	slices.SortFunc(base.Entries, func(a, b manifestEntry) int { return cmp.Compare(a.First, b.First) })
	if base.Files, err = r.intactFiles(ctx); err != nil {
		return err
	}
	if rootless || r.lost != nil || len(r.report.Relisted) > 0 || base.End > r.root.End || len(r.broken) > 0 ||
		len(base.Files) < len(r.root.Files) || r.otherObjects {
		r.report.Root = base.Number + 1
	}
	if r.dryRun {
		return nil
	}
	if err := r.store.register(ctx, r.root.Stream); err != nil {
		return err
	}
	if r.report.Root == 0 {
		return r.store.writeHint(ctx, r.root.Number)
	}
	return r.open(func(s *source) error { return r.commit(ctx, base, s) })
}

// recognize makes sure that the repair writes to the bucket that it surveyed. A bucket that has lost the whole
// stream is filled again only if this disk has all records.
func (r *repair) recognize(ctx context.Context, local stored) error {
	if r.root != nil {
		r.store.setWitness(r.store.prefix + rootKey(r.root.Number))
		return r.t.checkStart(r.root)
	}
	if len(r.unlisted) > 0 {
		r.store.setWitness(r.store.prefix + r.unlisted[0].key)
		return nil
	}
	_, err := r.t.refresh(ctx)
	if !errors.Is(err, ErrUnavailable) {
		return nil
	}
	if len(local.tiered()) > 0 || r.t.replicated() {
		return err
	}
	r.store.setWitness("")
	r.afresh = true
	return nil
}

// own checks that this copy may write to the bucket, and supplies an empty root if none is left.
func (r *repair) own() error {
	if r.t.replicated() && r.root == nil {
		if err := r.t.claim(nil); err != nil {
			return err
		}
	}
	state := r.t.state
	switch {
	case r.afresh && state.Owner != "":
		first, err := r.nextStart(0, state.End)
		if _, ok := r.t.localCopy(0, ""); ok {
			first = 0
		}
		r.start = first
		r.root = &manifest{Stream: r.t.id(), Floor: first, End: first, Start: new(first)}
		return err
	case r.root == nil && (state.Owner == "" || len(r.unlisted) == 0):
		if r.lost != nil {
			return r.lost
		}
		return ErrNone
	case r.root == nil:
		r.start = r.unlisted[0].first
		r.root = &manifest{Stream: r.t.id(), Floor: r.start, End: r.start, Start: new(r.start)}
		return nil
	case r.lost != nil && state.Epoch > r.root.Epoch: // the lost root was this copy's adoption
		return nil
	}
	return r.t.claim(r.root)
}

// repeatErasure takes the records below end out of the root, if only a lost root said that they were erased. The next
// expiry finds their objects by listing.
func (r *repair) repeatErasure(end uint64) {
	if end <= r.root.Erased {
		return
	}
	root := r.root.clone()
	root.Erased, root.Floor, root.End = end, max(root.Floor, end), max(root.End, end)
	forgetTables(root)
	r.root, r.entries = root, r.entries[find(r.entries, end):]
}

// uploadAgain stores the listed segments again that this disk has, and whose objects are missing or corrupt. It reads
// those objects, because a store returns the checksum that an object had when it was written.
func (r *repair) uploadAgain(ctx context.Context) error {
	for i, e := range r.entries {
		l, ok := r.t.localCopy(e.First, e.key())
		if !ok {
			continue
		}
		if intact, err := r.intact(ctx, e.wanted()); err != nil {
			return err
		} else if intact {
			continue
		}
		if !r.dryRun {
			stored, err := r.t.storeSegmentAs(ctx, l, storing{compress: e.Compressed != nil, replace: r.has(e.key())})
			if errors.Is(err, ErrCorrupt) {
				continue // so is the local file
			}
			if err != nil {
				return err
			}
			if stored.objectSum() != e.objectSum() {
				r.entries[i], r.otherObjects = stored, true
			}
		}
		r.report.Uploaded = extend(r.report.Uploaded, e)
	}
	return nil
}

// intact reports whether the bucket has an object with the right content. One in an archive storage class cannot be
// read, and counts as intact.
func (r *repair) intact(ctx context.Context, w wanted) (bool, error) {
	if !r.has(w.key) {
		return false, nil
	}
	c := &check{survey: r.survey, o: VerifyOptions{Deep: true}}
	err := c.object(ctx, w)
	if damage(err) {
		return errors.Is(err, bucket.ErrArchived), nil
	}
	return true, err
}

// intactFiles returns those of the root's small files that need not be stored again.
func (r *repair) intactFiles(ctx context.Context) (files []objectRef, _ error) {
	for _, f := range r.root.Files {
		intact, err := r.intact(ctx, wanted{key: f.key(), size: f.Size, sum: f.SHA256})
		if err != nil {
			return nil, err
		}
		if intact {
			files = append(files, f)
		}
	}
	return files, nil
}

// fill adds the segments that can be found for a hole to base.
func (r *repair) fill(ctx context.Context, base *manifest, hole journal.Range) error {
	for seq := hole.From; seq < hole.To; {
		e, err := r.segmentAt(ctx, seq)
		if err != nil && !damage(err) {
			return err
		}
		if err != nil || e.end() > hole.To {
			if seq, err = r.nextStart(seq, hole.To); err != nil {
				return err
			}
			continue
		}
		base.Entries = append(base.Entries, e)
		if base.End = max(base.End, e.end()); e.First < base.Floor {
			base.Floor, base.Start, base.Erased = e.First, new(e.First), min(base.Erased, e.First)
		}
		r.report.Relisted = extend(r.report.Relisted, e)
		seq = e.end()
	}
	return nil
}

// nextStart returns the first record after seq and below end that may begin a segment, or end.
func (r *repair) nextStart(seq, end uint64) (uint64, error) {
	for _, x := range r.unlisted {
		if x.first > seq {
			end = min(end, x.first)
		}
	}
	files, err := r.t.fsys.ReadDir(r.t.dir)
	for _, f := range files {
		if first, ok := segment.ParseName(f.Name); ok && first > seq {
			end = min(end, first)
		}
	}
	return end, err
}

// segmentAt returns the entry of the segment that starts at seq, and stores it if only this disk has it.
func (r *repair) segmentAt(ctx context.Context, seq uint64) (manifestEntry, error) {
	if l, ok := r.t.localCopy(seq, ""); ok {
		if r.dryRun {
			return manifestEntry{First: seq, Count: l.h.Count}, nil
		}
		if e, err := r.t.storeSegment(ctx, l); !errors.Is(err, ErrCorrupt) {
			return e, err
		}
	}
	x, ok := r.strayAt(seq)
	if !ok {
		return manifestEntry{}, bucket.ErrNotFound
	}
	return r.t.describeStray(ctx, x)
}

// commit stores the root after base, with new parts and the current small files.
func (r *repair) commit(ctx context.Context, base *manifest, s *source) error {
	if err := r.t.checkOrder(base, s); err != nil {
		return err
	}
	s.files.fallBackOnCorruptDictionary(base)
	// The old parts do not join Dying, because an expiry deletes a part with its segments.
	next, err := r.t.next(ctx, base, nil, s.files)
	if err != nil {
		return err
	}
	next.Index, r.t.compared = s.index(), false
	return r.t.commit(ctx, next)
}

// extend appends the records of an entry to ranges.
func extend(ranges []stream.Range, e manifestEntry) []stream.Range {
	if n := len(ranges) - 1; n >= 0 && ranges[n].To == stream.Seq(e.First) {
		ranges[n].To = stream.Seq(e.end())
		return ranges
	}
	return append(ranges, stream.Range{From: stream.Seq(e.First), To: stream.Seq(e.end())})
}
