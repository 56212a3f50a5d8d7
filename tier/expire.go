package tier

import (
	"context"
	"errors"
	"math"
	"time"

	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// How long the bucket keeps what the newest root doesn't use any more, by its own clock:
// readers may have an older root.
const (
	graceDefault = 24 * time.Hour
	rootsKept    = 30 * 24 * time.Hour
)

// ExpireOptions choose what the bucket forgets.
type ExpireOptions struct {
	// Before is a time in the stream's unit: the oldest segments whose records are all older
	// go, whole, up to the first one that isn't.
	Before int64
	// Grace is how long objects stay after no root needs them: 0 means a day.
	Grace time.Duration
	// DryRun changes nothing.
	DryRun bool
}

// An ExpireReport is what an expiry did, or would do.
type ExpireReport struct {
	Segments int        // that are not listed any more
	First    stream.Seq // the bucket keeps the records from here
	Deleted  int        // objects, of this expiry and earlier ones, whose grace was over
	Locked   int        // objects that the bucket doesn't let go yet
}

// Expire drops the oldest segments from the bucket: first a root that doesn't list them, then,
// when the grace is over, the objects, by a later call. Numbers below never come back. Errors:
// ErrNone, ErrFenced, and stream.ErrNoSigner if the stream has tamper evidence and Options.Evidence has no key.
func (t *Tier) Expire(ctx context.Context, o ExpireOptions) (ExpireReport, error) {
	if t.replicated() && !o.DryRun {
		return ExpireReport{}, t.failed("expire", errReplicated)
	}
	return t.expireBelow(ctx, o, math.MaxUint64)
}

// expireBelow is Expire for the segments that end at or below floor.
func (t *Tier) expireBelow(ctx context.Context, o ExpireOptions, floor uint64) (ExpireReport, error) {
	var report ExpireReport
	if o.Grace == 0 {
		o.Grace = graceDefault
	}
	err := t.onNewestRoot(ctx, func(base *Root) error {
		err := t.expire(ctx, base, o, floor, &report)
		if errors.Is(err, errOutrun) {
			report = ExpireReport{}
		}
		return err
	})
	return report, t.failed("expire", err)
}

func (t *Tier) expire(ctx context.Context, base *Root, o ExpireOptions, floor uint64, report *ExpireReport) error {
	kept, keptErr := t.snapshotsKeptFrom(ctx, base)
	if keptErr != nil {
		return keptErr
	}
	floor = min(floor, kept)
	next := base.clone()
	next.Number++
	forget(next, o.Before, floor, report)
	if err := t.forgetInPart(ctx, next, o, floor, report); err != nil {
		return err
	}
	for len(next.Tables) > 0 && next.Tables[0].End <= next.Floor {
		b := next.Tables[0]
		next.Dying = append(next.Dying, Doomed{Key: b.Key(), SHA256: b.SHA256, Root: next.Number})
		next.Tables = next.Tables[1:]
	}
	report.First = stream.Seq(next.first())
	if o.DryRun || report.Segments == 0 && len(base.Dying) == 0 {
		return nil
	}
	if err := t.deleteDying(ctx, next, o.Grace, report); err != nil {
		return err
	}
	done, err := t.beginExpiry(ctx, base, next)
	if err != nil {
		return err
	}
	err = t.commit(ctx, next)
	if done(err); err != nil {
		return err
	}
	if err := t.sweepFiles(ctx, next, o.Grace, report); err != nil {
		return err
	}
	if err := t.sweepParts(ctx, next, o.Grace, report); err != nil {
		return err
	}
	return t.deleteRoots(ctx, next)
}

// forget takes the oldest entries out of a root: parts whole, and then entries of its own.
func forget(r *Root, before int64, floor uint64, report *ExpireReport) {
	n := 0
	for _, p := range r.Parts {
		if p.MaxTime >= before || p.End > floor {
			break
		}
		// Its segments die with a part: the root need not name them all.
		r.Dying = append(r.Dying, Doomed{Key: p.key(), SHA256: p.SHA256, Root: r.Number})
		r.Floor = p.End
		report.Segments += p.Count
		n++
	}
	if r.Parts = r.Parts[n:]; len(r.Parts) > 0 {
		return
	}
	r.Entries = forgetEntries(r, r.Entries, before, floor, report)
}

// forgetInPart continues forget within the oldest part. A new part lists the entries that stay. The old one must not
// die, because it lists them too: see parts.go.
func (t *Tier) forgetInPart(ctx context.Context, r *Root, o ExpireOptions, floor uint64, report *ExpireReport) error {
	if len(r.Parts) == 0 || r.Parts[0].MinTime >= o.Before || r.Parts[0].First >= floor {
		return nil
	}
	es, err := t.store.part(ctx, r.Parts[0])
	if err != nil {
		return err
	}
	rest := forgetEntries(r, es, o.Before, floor, report)
	switch {
	case len(rest) == 0:
		err = t.store.corrupt(r.Parts[0].key(), errors.New("its segments do not have the times in the manifest"))
	case o.DryRun:
		r.Parts[0].First = rest[0].First
	case len(rest) < len(es):
		r.Parts[0], err = t.store.putPart(ctx, rest)
	}
	return err
}

// forgetEntries lets the first of r's oldest entries es die, as far as they have expired, and returns the others.
func forgetEntries(r *Root, es []Entry, before int64, floor uint64, report *ExpireReport) []Entry {
	n := 0
	for _, e := range es {
		if h, err := segment.DecodeHeader(e.Header); err != nil || h.MaxTime >= before || e.end() > floor {
			break
		}
		r.Dying = append(r.Dying, Doomed{Key: e.key(), SHA256: e.objectSum(), Root: r.Number})
		r.Floor = e.end()
		report.Segments++
		n++
	}
	return es[n:]
}
