package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/report"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const (
	headerNext    = "Ledger-Next"
	headerGaps    = "Ledger-Gaps"
	headerGapsMax = 64 // ranges, so that the header fits a proxy's buffer
)

// An output is a response of rows or records. It applies the rules for gaps to every format.
type output struct {
	*call
	ctx    context.Context
	done   func()
	format string
	follow bool
	strict bool // a gap is an error
	gaps   []report.Gap
	listed int // gaps that the header has

	trailers bool   // may follow the body
	onSend   func() // is called before the first part is sent; may be nil

	active time.Time // when a following response last sent something
}

// newOutput reads the parameters format, gaps, partial and follow. Call done afterwards.
func (c *call) newOutput() (o *output, err error) {
	o = &output{call: c, ctx: c.r.Context(), done: func() {}}
	if o.format, err = c.negotiate(); err != nil {
		return nil, err
	}
	how := c.params.Get("gaps")
	if how != "" && how != "skip" {
		return nil, badRequest("gaps: %.40q is not skip", how)
	}
	partial, err := c.bool("partial")
	if err != nil {
		return nil, err
	}
	o.strict = how == "" && !partial
	if o.follow, err = c.follows(o.format); o.follow {
		o.ctx, o.done, err = c.endless()
	}
	return o, err
}

// gap takes a gap of a scan, which is an error unless the request accepts it.
func (o *output) gap(d *stream.DroppedError) error {
	if o.refuses(d) {
		return lacking(d)
	}
	o.listGap(report.Gap{DroppedError: *d})
	return nil
}

func (o *output) refuses(d *stream.DroppedError) bool {
	return o.strict && metafile.KindOf(d.Reason) != metafile.DropBefore // those numbers never had records
}

func lacking(d *stream.DroppedError) error { return fmt.Errorf("%w; --partial leaves them out", d) }

func (o *output) listGap(g report.Gap) {
	if !o.follow || len(o.gaps) <= headerGapsMax {
		o.gaps = append(o.gaps, g)
	}
}

// listGaps sets a header such as "0-800, 1024-2048". It ends in "..." if there are too many.
func (o *output) listGaps(name string, gaps []report.Gap) {
	var ranges []string
	for _, g := range gaps[:min(len(gaps), headerGapsMax)] {
		ranges = append(ranges, fmt.Sprintf("%d-%d", g.From, g.To))
	}
	if len(gaps) > headerGapsMax {
		ranges = append(ranges, "...")
	}
	if len(gaps) > o.listed {
		o.listed = len(gaps)
		o.w.Header().Set(name, strings.Join(ranges, ", "))
	}
}

// flush sends the response so far.
func (o *output) flush() error {
	if !o.begun {
		o.listGaps(headerGaps, o.gaps)
		if o.trailers { // without this, a short response gets a Content-Length and loses its trailers
			o.w.Header().Set("Trailer", headerNext)
		}
	}
	if o.onSend != nil && !o.begun && o.buf.Len() > 0 {
		o.onSend()
		o.onSend = nil
	}
	if o.follow && !o.begun { // the client sees that it is connected
		o.goLive()
		if err := o.who.check(o.route.role, o.name); err != nil {
			return err
		}
		if err := o.transmit(); err != nil {
			return err
		}
	}
	o.keepAlive()
	return o.send()
}

// keepAlive adds a space to an idle following response, so that a proxy does not time out. JSON allows
// it before the next line's object.
func (o *output) keepAlive() {
	switch {
	case !o.follow:
	case o.buf.Len() > 0 || o.active.IsZero():
		o.active = time.Now()
	case time.Since(o.active) > o.h.followIdle:
		o.active = time.Now()
		o.buf.WriteByte(' ')
	}
}

// finish ends the response. next is the cursor of an incomplete one.
func (o *output) finish(next string) error {
	if o.format == typeJSON {
		o.endEnvelope(o.gaps, next)
	} else if next != "" {
		o.w.Header().Set(http.TrailerPrefix+headerNext, next)
	}
	if o.begun {
		o.listGaps(http.TrailerPrefix+headerGaps, o.gaps)
	}
	if err := o.flush(); err != nil {
		return err
	}
	return o.complete()
}

// table responds with the rows that fill writes for each partition. A set gets a column for the
// partition. gaps are listed with the rows.
func (c *call) table(head []listing.Column, gaps []report.Gap,
	fill func(h *server.Handle, write func(*listing.Row) error) error) error {
	out, err := c.newOutput()
	if err != nil {
		return err
	}
	out.gaps = gaps
	w, set := &resultWriter{output: out}, c.stream.Partitions() > 0
	if set {
		head = slices.Insert(head, 0, listing.Column{Name: "partition", Kind: listing.Number})
	}
	if err := w.Begin(head); err != nil {
		return err
	}
	var wide listing.Row
	err = c.eachHandle(func(index int, h *server.Handle) error {
		return fill(h, func(row *listing.Row) error {
			if wide.Reset(); set {
				wide.Int(int64(index))
			}
			for i := range row.Len() {
				wide.Text(string(row.Cell(i)))
			}
			return w.Write(&wide)
		})
	})
	if err = cmp.Or(err, w.rows.Close()); err != nil {
		return err
	}
	return out.finish("")
}

// eachHandle calls f with each partition, for routes that show the server's own state.
func (c *call) eachHandle(f func(index int, h *server.Handle) error) error {
	parts, err := c.stream.Parts(c.r.Context())
	for i, part := range parts {
		h, err := c.h.registry.AcquireID(c.r.Context(), part.Name(), part.ID())
		if err != nil {
			return err
		}
		h.View = host.For(c.r.Context(), h.View)
		err = f(i, h)
		if h.Release(); err != nil {
			return err
		}
	}
	return err
}

// knownGaps returns the dropped ranges within a cursor, or all of them for nil. It leaves out those whose records are
// older than since, which may be nil.
func (c *call) knownGaps(within store.Cursor, since *int64) (gaps []report.Gap, err error) {
	v, err := c.stream.Source().View(c.r.Context())
	if err != nil {
		return nil, err
	}
	defer v.Close()
	for i, snap := range v.Snapshots {
		for _, d := range snap.Dropped() {
			if since != nil && snap.GoneBefore(&d, *since) {
				continue
			}
			if i < len(within) {
				d.From, d.To = max(d.From, within[i].Next.Seq), min(d.To, within[i].End)
			}
			if d.From < d.To {
				gaps = append(gaps, report.Gap{DroppedError: *v.Locate(i, d)})
			}
		}
	}
	return gaps, nil
}
