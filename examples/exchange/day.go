package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"example.com/ledger/examples/exchange/book"
	"example.com/ledger/replay"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// day is one run: recover what earlier runs left, trade to the end of the input,
// report, audit, drop old segments, verify.
func day(ctx context.Context, s *settings, out io.Writer) (err error) {
	r := &report{w: out, quiet: s.quiet, names: s.names}
	g, scale, closeSource, err := s.gateway()
	if err != nil {
		return err
	}
	defer closeSource()
	if len(s.names) > 0 {
		g.source = namedSource{g.source}
	}
	// The generator's ids rise, so its books need not remember each one.
	x := &exchange{gateway: g, engine: book.Engine{RisingIDs: g.generator != nil}}
	if x.journals, err = openJournals(ctx, s.dir, scale, s.preventsSelfTrades); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, x.db.Close()) }()
	if s.booksStream {
		if x.books, err = replay.EnsureSnapshots(ctx, x.db, "books"); err != nil {
			return err
		}
	}
	if x.acks, err = openAcks(filepath.Join(s.dir, "acks")); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, x.acks.file.Close()) }()
	for _, journal := range x.both() {
		if err := s.names.save(ctx, journal); err != nil {
			return err
		}
	}
	r.title("Exchange in "+s.dir, s.String())
	if s.killAfter > 0 {
		x.kill = &killer{after: s.killAfter, out: out}
	}

	if x.over {
		r.section("The day is over", "its audit was done, and retention has taken its first records")
		err = requireDerived(s)
	} else {
		err = tradeAndReport(ctx, s, x, r, scale)
	}
	if err != nil {
		return err
	}
	if err := x.retain(ctx, s.keep, r); err != nil {
		return err
	}
	if err := x.db.Close(); err != nil {
		return err
	}
	return verifyBoth(ctx, x.journals, r)
}

func tradeAndReport(ctx context.Context, s *settings, x *exchange, r *report, scale uint8) error {
	if err := x.trade(ctx, r); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	a, err := auditDay(ctx, x)
	if err != nil {
		return err
	}
	lobster := s.preset != ""
	r.orders(x, a, lobster)
	if lobster {
		r.reproduction(a)
	}
	bySym, all, err := volumes(ctx, x.fillStream())
	if err != nil {
		return err
	}
	r.volumes(bySym, all)
	speed, err := x.measure(ctx)
	if err != nil {
		return err
	}
	r.speed(speed, s.batch)
	r.checks(a)
	r.endState(a)
	if !a.ok() {
		return fmt.Errorf("%w: see the checks", errDamage)
	}
	if s.trades {
		if err := x.writeTrades(ctx, a.orders, s.names, scale); err != nil {
			return err
		}
	}
	if s.quotes {
		return x.writeQuotes(ctx, a.orders, s.names, scale)
	}
	return nil
}

// measure adds to the gateway's figures how often an append had to wait for room.
func (x *exchange) measure(ctx context.Context) (*speed, error) {
	for _, s := range x.both() {
		d, err := s.Describe(ctx)
		if err != nil {
			return nil, err
		}
		x.gateway.speed.appends += d[0].Stats.Appends
		x.gateway.speed.waits += d[0].Stats.Waits
	}
	return &x.gateway.speed, nil
}

// retain ends both active segments, as at the end of any day, and drops all but
// the newest full segments of each journal.
func (j *journals) retain(ctx context.Context, keep int, r *report) error {
	about := fmt.Sprintf("keeps at least %d full segments of each journal", keep)
	if keep == 0 {
		about = "--keep 0 keeps all"
	}
	r.section("Retention", about)
	matcher, err := j.orders.Stream().Consumer(ctx, matcherName)
	if err == nil {
		err = matcher.Remove(ctx) // after the audit, no order needs to be held for a replay
	}
	if err != nil && !errors.Is(err, stream.ErrNotFound) {
		return err
	}
	for i, s := range j.both() {
		if _, err := s.Seal(ctx); err != nil {
			return err
		}
		capacity := []uint64{ordersCapacity, fillsCapacity}[i]
		dropped, err := s.Retain(ctx, retention.Policy{KeepRecords: uint64(keep) * capacity}, false)
		if err != nil {
			return err
		}
		d, err := s.Describe(ctx)
		if err != nil {
			return err
		}
		r.retained(s.Name(), dropped[0], d[0].Stats)
	}
	return nil
}

// verifyBoth reads every byte of both closed journals.
func verifyBoth(ctx context.Context, j *journals, r *report) error {
	r.section("Verify", "every byte of what is left, read again from the files")
	damaged := false
	for _, dir := range []string{j.ordersDir(), j.fillsDir()} {
		found, err := verify.Stream(ctx, dir)
		if err != nil {
			return err
		}
		r.verified(dir, found)
		damaged = damaged || !found.OK
	}
	if damaged {
		return fmt.Errorf("%w: see what verify found", errDamage)
	}
	return nil
}
