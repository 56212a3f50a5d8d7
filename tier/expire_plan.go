package tier

// This file has the checks that precede an expiry, and the parts of its report that an operator needs beforehand.

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/stream"
)

// clockLeadMax is how far the local clock may be ahead of the bucket's. The grace runs by the bucket's clock and is
// as long, so no object is deleted before its records are really too old.
const clockLeadMax = graceDefault

// checkDirectory fails if the directory is behind the bucket, or if the expiry would shorten the bucket's retention and
// the directory may not do that. So an outdated copy cannot delete what the stream's owner keeps. It also reads the
// consumers. Like all of the plan it deletes nothing, so a crash here leaves the archive as it was.
func (x *expiry) checkDirectory(ctx context.Context) error {
	t := x.t
	if x.o.Before > x.life.cutoff {
		may, err := t.mayShorten(ctx, x.base.Files)
		if err != nil {
			return err
		}
		if !may {
			return fmt.Errorf("%w: %s", ErrFenced, t.needsAdoption(x.life))
		}
	}
	r, err := stream.OpenReader(t.dir)
	if err != nil {
		return err
	}
	snap, err := r.Snapshot()
	if err != nil {
		return errors.Join(err, r.Close())
	}
	defer func() { _, _ = snap.Close(), r.Close() }() // they were only read
	x.holds, _ = r.Consumers()                        // they only add a warning
	if err := x.checkUpToDate(ctx, snap); err != nil {
		return fmt.Errorf("nothing expires from here: %w", err)
	}
	return nil
}

// checkUpToDate fails if the bucket has records that the directory lacks. Another copy has then continued the stream,
// and its settings may be other ones than the bucket has recorded so far.
func (x *expiry) checkUpToDate(ctx context.Context, snap *stream.Snapshot) error {
	t := x.t
	if !t.replicated() {
		if t.state.End < x.base.End || t.mayShip() {
			t.compared = false
		}
		// A corrupt, missing or archived file does not show that another copy has continued the stream. compare checks
		// where the records end before it reads any file, so a directory that is behind still fails. And if such a
		// file stopped the expiry, the bucket would keep all records beyond their time for as long as it is unrepaired.
		if err := t.compare(ctx, x.base, snap); !damage(err) {
			return err
		}
		return nil
	}
	leads := t.clusterSettings != "" // a preview may read the directory of a follower that lags
	if leads && uint64(snap.End()) < x.base.End {
		return fmt.Errorf("%w: the bucket ends at record %d, and this node at %d", tierapi.ErrBehind, x.base.End,
			snap.End())
	}
	return nil
}

// readClock asks for the bucket's time if anything may go. That takes a write, which a preview may not be allowed.
func (x *expiry) readClock(ctx context.Context) (err error) {
	expired := x.next.unerased()
	if expired.From == expired.To && len(x.next.Dying) == 0 {
		return nil
	}
	x.bucketTime, err = x.t.checkClock(ctx, x.base)
	onlyPreview := x.o.DryRun && x.t.clusterSettings == "" // a leader commits the result of its dry run
	if err != nil && onlyPreview && !errors.Is(err, ErrClock) {
		x.bucketTime = x.life.now
		return nil
	}
	return err
}

// checkClock returns the bucket's time, or ErrClock.
func (t *Tier) checkClock(ctx context.Context, root *manifest) (time.Time, error) {
	local := time.Now()
	there, err := t.serverTime(ctx, root.Number)
	if err == nil && local.Sub(there) > clockLeadMax {
		err = fmt.Errorf("%w: it is %s here and %s there; nothing expires until the wrong one is set", ErrClock,
			local.UTC().Format(time.RFC3339), there.UTC().Format(time.RFC3339))
	}
	return there, err
}

// countFinal counts the records of earlier expiries that cannot come back after this one.
func (x *expiry) countFinal(found expiredSegments) {
	graceFrom := x.deletable
	for _, d := range x.base.Dying {
		if first, ok := d.firstRecord(); ok && !x.due[d.Root] {
			graceFrom = min(graceFrom, first)
		}
	}
	for _, s := range found {
		switch {
		case s.end <= x.next.Erased:
			x.report.Erased += s.end - s.first
		case s.end <= graceFrom && s.object.key != "":
			x.report.PastGrace += s.end - s.first
		}
	}
}

// nameHolders reports the holds that the expiry passes over. A hold protects a consumer from retention on the disk, and
// does not extend the time for which records may be archived.
func (x *expiry) nameHolders() {
	end := x.report.Expired.To
	if x.report.Erased > 0 {
		end = max(end, stream.Seq(x.next.Erased))
	}
	var holds []string
	for _, c := range x.holds {
		if c.Hold > 0 && c.HeldFrom() < end {
			holds = append(holds, fmt.Sprintf("consumer %s holds the records from %d on", c.Name, c.HeldFrom()))
		}
	}
	x.report.Unread = strings.Join(holds, "; ")
}
