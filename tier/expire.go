package tier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"example.com/ledger/internal/remote/tierapi"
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
	// BySettings takes the cutoff from the stream's KeepDays, as a server does; Before must be 0. Raising KeepDays
	// brings such records back, while those that Before erases stay erased.
	BySettings bool
	// Grace is how long objects stay after no root needs them: 0 means a day.
	Grace time.Duration
	// DryRun changes nothing.
	DryRun bool

	carried *uint64 // see carryState
}

// An ExpireReport is what an expiry did, or would do.
type ExpireReport struct {
	Segments int        // that are not listed any more
	First    stream.Seq // the bucket keeps the records from here
	Deleted  int        // objects, of this expiry and earlier ones, whose grace was over
	Locked   int        // objects that the bucket doesn't let go yet

	Expired    stream.Range // the records of Segments
	Reinstated stream.Range // records that had expired, and that the stream's KeepDays keeps now
	Held       string       // what holds the expiry back, such as a wrong time or a lock; "" if nothing does

	// These count records that had expired before, and that a higher KeepDays would have brought back.
	Erased    uint64 // by ExpireOptions.Before
	PastGrace uint64 // the others whose objects are deleted now, unless they are locked

	Unread string // names the consumers that hold some of the records that go; "" if none does
}

// shared returns the report in the form that servers and clusters have in common.
func (r ExpireReport) shared() tierapi.Report {
	return tierapi.Report{Segments: r.Segments, First: uint64(r.First), Deleted: r.Deleted, Locked: r.Locked,
		Expired: r.Expired, Reinstated: r.Reinstated, Held: r.Held, Erased: r.Erased}
}

// Expire drops the oldest segments from the bucket: first a root that doesn't list them, then,
// when the grace is over, the objects, by a later call. It deletes no object whose records the stream's KeepDays
// keeps, unless they were erased. Errors: ErrNone; stream.ErrOption; stream.ErrNoSigner if the stream has tamper
// evidence and Options.Evidence has no key; and ErrFenced, also if the directory is a copy or has moved, and Before
// is later than the bucket's setting allows. It is ErrForked if the directory is behind its bucket, and ErrClock if
// the local time cannot be trusted.
//
// The bucket first gets the positions and orders that the stream keeps, which may seal the stream: see Options.Carrier.
func (t *Tier) Expire(ctx context.Context, o ExpireOptions) (ExpireReport, error) {
	switch {
	case o.BySettings && o.Before != 0:
		return ExpireReport{}, t.failed("expire", fmt.Errorf("%w: both Before and BySettings", stream.ErrOption))
	case t.replicated() && !o.DryRun:
		return ExpireReport{}, t.failed("expire", errReplicated)
	}
	var back stream.Range
	var err error
	switch {
	case o.BySettings && o.DryRun:
		err = t.onNewestRoot(ctx, func(base *manifest) (err error) {
			back, err = t.reinstatableRange(ctx, base)
			return err
		})
		err = t.failed("expire", err)
	case o.BySettings:
		back, err = t.reinstateFrom(ctx, 0)
	}
	if err != nil {
		return ExpireReport{}, err
	}
	if o.DryRun && back.From < back.To { // the oldest segment is then one that the setting keeps
		return ExpireReport{First: back.From, Reinstated: back}, nil
	}
	if !o.DryRun {
		if o.carried, err = t.carryState(ctx, o); err != nil {
			return ExpireReport{Reinstated: back}, err
		}
	}
	report, err := t.expire(ctx, o, nil)
	report.Reinstated = back
	return report, err
}

// expire is Expire. A cluster passes the floor that its log has committed, which then decides what is listed.
func (t *Tier) expire(ctx context.Context, o ExpireOptions, committed *uint64) (ExpireReport, error) {
	o.Grace = cmp.Or(o.Grace, graceDefault)
	x := new(expiry)
	err := t.onNewestRoot(ctx, func(base *manifest) error {
		*x = expiry{t: t, o: o, committed: committed, base: base, next: base.clone()}
		return x.run(ctx)
	})
	return x.report, t.failed("expire", err)
}

// An expiry is one attempt to commit the root after base.
type expiry struct {
	t          *Tier
	o          ExpireOptions
	committed  *uint64
	base, next *manifest
	life       lifetime
	report     ExpireReport

	holds      []stream.ConsumerInfo
	bucketTime time.Time
	due        map[uint64]bool // see pastGrace
	deletable  uint64          // see judgeExpired
}

// plan fills in next and the report. A dry run ends after it, so a preview cannot differ from the effect.
func (x *expiry) plan(ctx context.Context) (err error) {
	t := x.t
	if x.life, err = t.lifetime(ctx, x.base); err != nil {
		return err
	}
	if x.o.BySettings {
		x.o.Before = x.life.cutoff
	}
	if err := x.checkDirectory(ctx); err != nil {
		return err
	}
	if err := x.unlist(ctx); err != nil {
		return err
	}
	if err := x.readClock(ctx); err != nil {
		return err
	}
	if x.report.Held, err = t.heldBack(ctx, x.base, x.life); err != nil {
		return err
	}
	if x.due, err = x.pastGrace(ctx); err != nil {
		return err
	}
	if err := x.judgeExpired(ctx); err != nil {
		return err
	}
	x.nameHolders()
	return nil
}

func (x *expiry) run(ctx context.Context) error {
	if err := x.plan(ctx); err != nil || x.o.DryRun {
		return err
	}
	deletable := x.deletable
	if err := x.deleteDying(ctx, deletable); err != nil {
		return err
	}
	newest, err := x.commit(ctx)
	if err != nil {
		return err
	}
	if deletable < x.base.Floor { // the old roots and parts have the entries that would bring the records back
		x.report.Held = x.life.keepsExpired(deletable, x.base.Floor)
		return nil
	}
	return x.sweep(ctx, newest)
}

// unlist takes the segments and tables that expire out of next.
func (x *expiry) unlist(ctx context.Context) error {
	floor, err := x.t.snapshotsKeptFrom(ctx, x.base)
	if err != nil {
		return err
	}
	next, o := x.next, x.o
	if x.committed != nil {
		o.Before, floor = math.MaxInt64, min(floor, *x.committed)
	}
	if o.carried != nil {
		floor = min(floor, *o.carried)
	}
	next.Number++
	forget(next, o.Before, floor, &x.report)
	if err := x.t.forgetInPart(ctx, next, o, floor, &x.report); err != nil {
		return err
	}
	forgetTables(next)
	x.report.First = stream.Seq(next.first())
	if x.report.Segments > 0 {
		x.report.Expired = stream.Range{From: stream.Seq(x.base.first()), To: stream.Seq(next.Floor)}
	}
	return nil
}

// judgeExpired records in next why its records have expired. It sets deletable to the end of those that earlier
// expiries took and that may be deleted: they are erased, or the setting in force excludes them.
func (x *expiry) judgeExpired(ctx context.Context) error {
	base, next := x.base, x.next
	enough := x.o.Before
	if !x.o.BySettings { // an erasure is final, so it reads all times
		enough = math.MinInt64
	}
	found, err := x.t.findExpired(ctx, base, enough)
	if err != nil {
		return err
	}
	if !x.o.BySettings && len(found)+x.report.Segments > 0 {
		next.Erased = found.keptFrom(x.o.Before, next.Floor)
	}
	next.Lapsed = next.Floor - max(base.lapsedFrom(), next.erasedEnd())
	x.deletable = found.keptFrom(max(x.o.Before, x.life.cutoff), base.Floor)
	x.countFinal(found)
	return nil
}

// commit stores next if it differs from base, and returns the newest of the two.
func (x *expiry) commit(ctx context.Context) (*manifest, error) {
	base, next, gone := x.base, x.next, x.report.Expired
	if next.Floor == base.Floor && next.Erased == base.Erased && len(next.Dying) == len(base.Dying) {
		return base, nil
	}
	action := stream.Action{Kind: stream.ActionDelete, Reason: "expired in the bucket", Ranges: []stream.Range{gone}}
	if err := x.t.commitSigned(ctx, base, next, action); err != nil {
		return nil, err
	}
	if x.report.Segments > 0 {
		x.t.o.Logger.Info("records expired in the bucket", "stream", x.t.dir, "from", gone.From, "to", gone.To,
			"keep_days", x.life.days, "erased", !x.o.BySettings)
	}
	if x.report.Unread != "" {
		x.t.o.Logger.Warn("the expiry did not wait for a hold", "stream", x.t.dir, "hold", x.report.Unread)
	}
	if next.Erased > base.Erased {
		return next, x.t.store.writeErased(ctx, next.Erased)
	}
	return next, nil
}

// sweep deletes the objects that no root of the last day needs, and that newest does not list as dying.
func (x *expiry) sweep(ctx context.Context, newest *manifest) error {
	if newest == x.base && len(newest.Dying) == 0 && newest.Start != nil && newest.Floor == *newest.Start {
		return nil // nothing has ever expired
	}
	if err := x.sweepSegments(ctx, newest); err != nil {
		return err
	}
	if err := x.t.sweepFiles(ctx, newest, x.o.Grace, &x.report); err != nil {
		return err
	}
	if err := x.t.sweepParts(ctx, newest, x.o.Grace, &x.report); err != nil {
		return err
	}
	return x.t.deleteRoots(ctx, newest)
}

// forget takes the oldest entries out of a root: parts whole, and then entries of its own.
func forget(r *manifest, before int64, floor uint64, report *ExpireReport) {
	n := 0
	for _, p := range r.Parts {
		if p.MaxTime >= before || p.End > floor {
			break
		}
		// Its segments die with a part: the root need not name them all.
		r.Dying = append(r.Dying, doomed{Key: p.key(), SHA256: p.SHA256, Root: r.Number})
		r.Floor = p.End
		report.Segments += p.Count
		n++
	}
	if r.Parts = r.Parts[n:]; len(r.Parts) > 0 {
		return
	}
	r.Entries = forgetEntries(r, r.Entries, before, floor, report)
}

// forgetTables lets the tables below a root's floor die.
func forgetTables(r *manifest) {
	for len(r.Tables) > 0 && r.Tables[0].End <= r.Floor {
		b := r.Tables[0]
		r.Dying = append(r.Dying, doomed{Key: b.Key(), SHA256: b.SHA256, Root: r.Number})
		r.Tables = r.Tables[1:]
	}
}

// forgetInPart continues forget within the oldest part. A new part lists the entries that stay. The old one must not
// die, because it lists them too: see parts.go.
func (t *Tier) forgetInPart(ctx context.Context, r *manifest, o ExpireOptions, floor uint64, report *ExpireReport) error {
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
func forgetEntries(r *manifest, es []manifestEntry, before int64, floor uint64, report *ExpireReport) []manifestEntry {
	n := 0
	for _, e := range es {
		if h, err := segment.DecodeHeader(e.Header); err != nil || h.MaxTime >= before || e.end() > floor {
			break
		}
		r.Dying = append(r.Dying, doomed{Key: e.key(), SHA256: e.objectSum(), Root: r.Number})
		r.Floor = e.end()
		report.Segments++
		n++
	}
	return es[n:]
}
