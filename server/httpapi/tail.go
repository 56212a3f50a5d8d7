package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"example.com/ledger/internal/listing"
	"example.com/ledger/internal/printing"
	"example.com/ledger/query"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

const (
	tailPeriod    = 100 * time.Millisecond // between two events of a tail
	tailHeartbeat = 10 * time.Second       // without one: a comment keeps the connection
	retryPeriod   = time.Second            // after the stream could not be read
	tailRecords   = 10_000                 // of an event at most
	reasonSkipped = "skipped"              // of a gap that the parameter latest made
)

// A tail sends records as they are published.
type tail struct {
	c      *call
	print  *printing.Records
	scan   scan // its end is always the stream's
	latest uint64
	ctx    context.Context // ends with the request, its credential and the server
	sent   error           // why the client can't be reached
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
	t.ctx = ctx
	c.begin(typeEvents)
	if c.r.Header.Get("Last-Event-ID") == "" {
		// From here on nothing is missing: the client may read what was before.
		fmt.Fprintf(&c.buf, "event: start\nid: %s\ndata: {\"next\":\"%d\"}\n\n", cursor{Position: t.scan.at},
			t.scan.next)
	} else {
		c.buf.WriteString(":\n\n") // the client sees at once that it is connected again
	}
	err = t.run()
	if denied := c.who.check(c.route.role, c.name); denied != nil {
		c.buf.Reset()
		err, t.sent = denied, nil
	}
	if err == nil || t.sent != nil || !c.begun {
		return err
	}
	// The client can't get a status any more: it gets the reason as an event.
	b, merr := json.Marshal(toProblem(c.h.withoutRoot(err)))
	if merr != nil {
		return merr
	}
	return c.event("error", b)
}

// newTail reads the parameters of a tail, and where it begins: after the event
// that the client had last, at from, or with the next record.
func (c *call) newTail() (*tail, error) {
	snap, err := c.stream.Snapshot()
	if err != nil {
		return nil, err
	}
	defer snap.Close()
	t := &tail{c: c, scan: scan{next: snap.End(), end: snap.End(), left: math.MaxUint64}}
	from, given, err := c.uint("from", math.MaxUint64)
	if err != nil {
		return nil, err
	}
	if given {
		t.scan.next = stream.Seq(from)
	}
	if last := c.r.Header.Get("Last-Event-ID"); last != "" {
		k, err := parseCursor(last)
		if err == nil {
			err = snap.Check(k.Position)
		}
		if err != nil {
			return nil, err
		}
		t.scan.next = k.Seq
	}
	t.scan.at = snap.Position(t.scan.next)
	if t.latest, _, err = c.uint("latest", tailRecords); err != nil {
		return nil, err
	}
	holds, err := c.where()
	if err != nil {
		return nil, err
	}
	if err := t.scan.where(snap, holds); err != nil {
		return nil, err
	}
	raw, err := c.bool("raw")
	if err != nil {
		return nil, err
	}
	columns, err := printing.Columns(snap.Schema(), c.list("columns"), raw)
	if err != nil {
		return nil, inParam("columns", err)
	}
	texts, err := c.openTexts()
	t.print = printing.NewRecords(snap.Schema(), columns, texts)
	return t, err
}

// run sends events until the client goes, its credential ends, or the server.
func (t *tail) run() error {
	for {
		before := t.scan.next
		if err := t.event(); err != nil {
			return err
		}
		pause := tailPeriod
		if t.c.buf.Len() == 0 && t.scan.next == before {
			err := t.await()
			switch {
			case err == nil:
				continue
			case t.ctx.Err() != nil:
				return nil
			case errors.Is(err, context.DeadlineExceeded):
				t.c.buf.WriteString(":\n\n")
			default:
				pause = retryPeriod // until the server has opened the stream again
			}
		}
		if err := t.flush(); err != nil {
			return err
		}
		select {
		case <-time.After(pause):
		case <-t.ctx.Done():
			return nil
		}
	}
}

// await returns when there may be something to send, and after a while in any case, with
// context.DeadlineExceeded.
func (t *tail) await() error {
	ctx, cancel := context.WithTimeout(t.ctx, tailHeartbeat)
	defer cancel()
	s, err := t.c.h.registry.AcquireID(ctx, t.c.name, t.scan.at.Stream)
	if err != nil {
		return err
	}
	defer s.Release()
	return s.Await(ctx, t.scan.next)
}

func (t *tail) flush() error {
	t.sent = t.c.send()
	return t.sent
}

// event adds what is new to the answer, if anything is. The stream is opened again
// where the server had to close it meanwhile.
func (t *tail) event() error {
	s, err := t.c.h.registry.AcquireID(t.c.r.Context(), t.c.name, t.scan.at.Stream)
	if err != nil {
		return err
	}
	defer s.Release()
	if s.Cursors().Published == t.scan.next {
		return nil
	}
	snap, err := s.Snapshot()
	if err != nil {
		return err
	}
	defer snap.Close()
	if err := t.scan.goesOn(snap); err != nil || snap.End() <= t.scan.next {
		return err
	}
	t.scan.end, t.scan.left = snap.End(), tailRecords
	if t.latest > 0 && uint64(t.scan.end-t.scan.next) > t.latest {
		to := t.scan.end - stream.Seq(t.latest)
		t.gap(stream.DroppedError{From: t.scan.next, To: to, Reason: reasonSkipped})
		t.scan.next, t.scan.at.Seq = to, to
	}
	return t.records(snap)
}

// records adds an event with the records of the next piece, after one for each gap
// that was found before them.
func (t *tail) records(snap *stream.Snapshot) error {
	var rows bytes.Buffer
	w := listing.New(&rows, listing.JSON, t.print.Head(), listing.Options{})
	full := func() bool { return rows.Len() >= chunkBytes }
	n := 0
	err := t.scan.run(t.c.r.Context(), snap, full, func(g segment.Segment, at []uint32) error {
		n += len(at)
		return t.print.Print(g, at, w.Write)
	})
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		return err
	}
	for _, g := range t.scan.gaps {
		t.gap(g)
	}
	t.scan.gaps = nil
	if n == 0 && t.scan.filter != nil {
		return nil // nothing for this client; its place is sent with the next event
	}
	b := &t.c.buf
	b.WriteString("event: records\nid: " + cursor{Position: t.scan.at}.String() + "\ndata: {\"rows\":")
	for line := range bytes.SplitSeq(rows.Bytes(), []byte("\n")) {
		b.Write(line) // an event's data is one line
	}
	b.WriteString(`,"next":"` + strconv.FormatUint(uint64(t.scan.next), 10) + "\"}\n\n")
	return nil
}

// gap adds an event for records that the client doesn't get.
func (t *tail) gap(g stream.DroppedError) {
	t.c.buf.WriteString("event: gap\ndata: ")
	t.c.buf.Write(appendGap(nil, g))
	t.c.buf.WriteString("\n\n")
}

var _ query.Texts = (*printing.Texts)(nil)
