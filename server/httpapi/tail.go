package httpapi

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/remote/scanargs"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const (
	tailPeriod    = 100 * time.Millisecond // between two events of a tail
	tailHeartbeat = 10 * time.Second       // without one: a comment keeps the connection
	tailStale     = 3 * time.Second        // staleness above which the client is warned
	tailRecords   = 10_000                 // of an event at most
	reasonSkipped = "skipped"              // of a gap that the parameter latest made
)

// A tail sends records as they are published.
type tail struct {
	*call
	request store.ScanRequest
	sink    *textSink
	latest  uint64
	once    bool // the answer ends when it has all records that are published

	rows  bytes.Buffer // of the next event
	count int
	last  time.Time // when something was last sent
	lost  bool      // the client cannot be reached

	warned time.Time // of the last stale event

	hasSentRecords bool
	hasEnded       bool // only with once
}

// tail answers with server-sent events: where it starts, records as they are
// published, and gaps.
func (c *call) tail() error {
	ctx, done, err := c.endless()
	if err != nil {
		return err
	}
	defer done()
	t, err := c.newTail()
	if err != nil {
		return err
	}
	c.begin(typeEvents)
	if err = t.run(ctx); ctx.Err() != nil {
		err = nil
	}
	if rec, ok := c.w.(*recorder); ok {
		rec.isPoll = t.once && c.who.session != nil && !t.hasSentRecords
	}
	if denied := c.who.check(c.route.role, c.name); denied != nil {
		c.buf.Reset()
		err, t.lost = denied, false
	}
	if err == nil || t.lost || !c.begun {
		return err
	}
	// The client can't get a status any more: it gets the reason as an event.
	return c.event("error", problemFor(c.w, c.h.withoutRoot(err)))
}

// newTail reads the parameters of a tail, and where it begins: after the event
// that the client had last, at from, or with the next record.
func (c *call) newTail() (t *tail, err error) {
	t = &tail{call: c}
	r := &t.request
	args := c.args(report.RangeParams())
	args[paramZone.name] = c.params.Get(paramZone.name)
	if *r, err = scanargs.OfQuery(args, c.stream.Schema().Unit()); err != nil {
		return nil, err
	}
	r.Where = report.ResolveWhere(r.Where, c.stream.Schema().Unit()) // once for all scans
	r.Follow, r.Checkpoints, r.Limit = true, true, tailRecords
	if id := c.r.Header.Get("Last-Event-ID"); id != "" {
		if r.Resume, _, err = parseCursor(id); err != nil {
			return nil, err
		}
		r.From = nil
	} else if r.From == nil {
		r.Last = new(uint64)
	}
	if t.latest, _, err = c.uint("latest", tailRecords); err != nil {
		return nil, err
	}
	if t.once, err = c.bool("once"); err != nil {
		return nil, err
	}
	t.sink, err = c.newTextSink()
	return t, err
}

// run sends events until it fails or ends. A scan ends after tailRecords, which keeps an event within that limit, and
// the next one continues at its cursor.
func (t *tail) run(ctx context.Context) (err error) {
	for err == nil && !t.hasEnded {
		err = t.scan(ctx)
	}
	return err
}

// beginEvent forgets the records that were collected.
func (t *tail) beginEvent() {
	t.rows.Reset()
	t.count, t.sink.w = 0, listing.New(&t.rows, listing.JSON, t.sink.p.Head())
}

func (t *tail) scan(ctx context.Context) error {
	t.request.Amendments = "ignore" // the headers are sent, so a warning would only reach the server's log
	t.beginEvent()
	for step, err := range t.stream.Scan(ctx, t.request) {
		switch gap, dropped := errors.AsType[*stream.DroppedError](err); {
		case dropped:
			t.gap(*gap)
		case err != nil:
			return err
		case step.Len() > 0 && t.count == 0 && t.skip(step.Cursor):
			return nil
		case step.Len() > 0:
			t.count += step.Len()
			if err := disk.Guard(func() error { return t.sink.write(step) }); err != nil {
				return err
			}
		default:
			err := t.checkpoint(step.Cursor)
			if t.hasEnded {
				return err
			}
			if err == nil && t.count > 0 {
				t.beginEvent()
				err = wait.Sleep(ctx, tailPeriod)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// skip reports whether more records than the parameter latest have come since the last checkpoint. The next scan then
// begins at the newest of those that match. It is delivered in any case, however fast the writer is.
func (t *tail) skip(now store.Cursor) bool {
	if t.latest == 0 || t.request.Limit < tailRecords {
		t.request.Limit = tailRecords
		return false
	}
	for i, span := range t.request.Resume {
		if now[i].End > span.Next.Seq+stream.Seq(t.latest) {
			t.buf.Reset() // unsent gaps are either skipped or found again by the next scan
			t.request.Last, t.request.Limit = &t.latest, min(t.latest, tailRecords-1)
			return true
		}
	}
	return false
}

// reportSkipped adds a gap for each partition in which the scan after skip begins later than the last checkpoint.
func (t *tail) reportSkipped(start store.Cursor) {
	for i, span := range t.request.Resume {
		if from, to := span.Next.Seq, start[i].Next.Seq; from < to {
			t.gap(stream.DroppedError{From: from, To: to, Reason: reasonSkipped})
		}
	}
}

// checkpoint sends what has been collected. For a set, next is the sum over its partitions.
func (t *tail) checkpoint(cursor store.Cursor) error {
	id, next := formatCursor(cursor, nil), stream.Seq(0)
	for _, span := range cursor {
		next += span.Next.Seq
	}
	switch {
	case t.request.Resume == nil: // from here on nothing is missing: the client may read what was before
		fmt.Fprintf(&t.buf, "event: start\nid: %s\ndata: {\"next\":\"%d\"}\n\n", id, next)
	case t.request.Last != nil:
		t.reportSkipped(cursor)
	case t.count > 0:
		if err := t.sink.close(); err != nil {
			return err
		}
		t.hasSentRecords = true
		rows := bytes.ReplaceAll(t.rows.Bytes(), []byte("\n"), nil) // an event's data is one line
		fmt.Fprintf(&t.buf, "event: records\nid: %s\ndata: {\"rows\":%s,\"next\":\"%d\"}\n\n", id, rows, next)
	case time.Since(t.last) > tailHeartbeat:
		t.buf.WriteString(":\n\n")
	}
	t.warnIfStale()
	// One event of records is enough, or a fast writer would keep the answer open.
	t.hasEnded = t.once && (t.hasSentRecords || cursor.Remaining() == 0)
	if t.hasEnded {
		fmt.Fprintf(&t.buf, "event: end\nid: %s\ndata: {\"next\":\"%d\"}\n\n", id, next)
	}
	t.request.Resume, t.request.From, t.request.Last = slices.Clone(cursor), nil, nil
	if t.buf.Len() > 0 {
		t.last = time.Now()
	}
	err := t.send()
	t.lost = err != nil
	return err
}

// warnIfStale adds an event when the node has lost its quorum or fallen behind. The tail continues,
// because only the client can find out whether another node has more.
func (t *tail) warnIfStale() {
	age, known := t.h.registry.Staleness()
	if age <= tailStale || time.Since(t.warned) <= tailHeartbeat {
		return
	}
	ms := "null" // the node has had no quorum since it started
	if known {
		ms = strconv.FormatInt(age.Milliseconds(), 10)
	}
	t.warned = time.Now()
	fmt.Fprintf(&t.buf, "event: stale\ndata: {\"staleness_ms\":%s}\n\n", ms)
}

// gap adds an event for records that the client doesn't get.
func (t *tail) gap(g stream.DroppedError) {
	fmt.Fprintf(&t.buf, "event: gap\ndata: %s\n\n", gapJSON(report.Gap{DroppedError: g}))
}

// tailsMax is how many live tails the server has at once, in either form.
const tailsMax = 1024

// endless returns a context for an answer that has no end: the request's, which also ends with
// its role and the server. Call done when the answer has ended.
func (c *call) endless() (ctx context.Context, done func(), err error) {
	if c.h.tails.Add(1) > tailsMax {
		c.h.tails.Add(-1)
		return nil, nil, &statusError{http.StatusTooManyRequests, "too_many_tails", errors.New("too many live tails")}
	}
	ctx, cancel := c.who.While(c.r.Context(), c.route.role, c.name)
	closed := context.AfterFunc(c.h.ctx, cancel)
	return ctx, func() {
		closed()
		cancel()
		c.h.tails.Add(-1)
	}, nil
}

// followPeriod is between two parts of an answer that goes on with new records.
const followPeriod = 20 * time.Millisecond

// followIdle is how long such an answer stays silent. Proxies commonly time out after a minute.
const followIdle = 25 * time.Second

// follows reads the parameter follow.
func (c *call) follows(format string) (bool, error) {
	follow, err := c.bool("follow")
	if err != nil || !follow {
		return false, err
	}
	if format != typeLines {
		return false, badRequest("follow=1 is for JSON lines: add format=jsonl")
	}
	if c.params.Has("to") || c.params.Has("next") {
		return false, badRequest("follow=1 has no end: leave out to and next")
	}
	return true, nil
}
