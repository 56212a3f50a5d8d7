package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/client/internal/streamcopy"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/scanargs"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// View implements report.Source. It downloads the records into temporary files.
func (s source) View(ctx context.Context) (*report.View, error) { return download{source: s}.View(ctx) }

// A download is a source whose views hold a range of sequence numbers.
type download struct {
	source
	from stream.Seq
	to   *stream.Seq
	// amended means that the query needs the earlier trades that busts and corrections refer to.
	amended bool
}

// View implements report.Source.
func (d download) View(ctx context.Context) (*report.View, error) {
	v, err := d.copyRange(ctx)
	if err != nil || !d.amended || d.from == 0 {
		return v, err
	}
	found, err := query.From(v.Snapshots...).HasAmendments(ctx)
	if err == nil && !found {
		return v, nil
	}
	if v.Close(); err != nil {
		return nil, err
	}
	d.from = 0
	return d.copyRange(ctx)
}

func (d download) copyRange(ctx context.Context) (*report.View, error) {
	parts := []source{d.source}
	if d.set {
		if err := d.d.Refresh(ctx); err != nil {
			return nil, err
		}
		parts = nil
		for _, p := range d.d.members() {
			parts = append(parts, p.source)
		}
	}
	var copies []*streamcopy.Copy
	v := &report.View{ID: d.id, Partitioned: d.set, OnClose: func() {
		for _, c := range copies {
			if err := c.Remove(); err != nil {
				d.d.note("%v", err)
			}
		}
	}}
	records := int64(0)
	for _, p := range parts {
		var snap *stream.Snapshot
		c, err := d.copyPart(ctx, p)
		if c != nil {
			copies = append(copies, c)
		}
		if err == nil {
			snap, err = c.Snapshot()
		}
		if err != nil {
			v.Close()
			return nil, err
		}
		v.Snapshots, records = append(v.Snapshots, snap), records+c.Records
	}
	size := units.FormatSize(records * int64(d.d.schema.Width()))
	d.d.client.inform(fmt.Sprintf("fetched %d records (%s) of %s", records, size, d.name))
	return v, nil
}

// copyPart downloads a plain stream or one partition with its schema history, which saved books and
// positions depend on. The caller removes a copy that is not nil.
func (d download) copyPart(ctx context.Context, p source) (*streamcopy.Copy, error) {
	h, err := p.currentVersions(ctx)
	if err != nil {
		return nil, err
	}
	for {
		c, err := streamcopy.New(p.id, h, d.d.schema, d.from)
		if err != nil {
			return nil, err
		}
		stored := source{d: d.d.inVersion(h, h.Newest().Stored), name: p.name, id: p.id, fresh: d.fresh}
		if err := stored.fetch(ctx, store.ScanRequest{From: &d.from, To: d.to}, c.Add); err != nil {
			return c, err
		}
		now, err := p.currentVersions(ctx)
		if err != nil || now.Len() <= h.Len() {
			return c, err
		}
		if h, err = now, c.Remove(); err != nil { // it may have records of a version that it does not list
			return nil, err
		}
	}
}

// queryHere runs a query that the server cannot, on downloaded records.
func (s source) queryHere(ctx context.Context, r report.Request, w report.Writer) error {
	d, err := s.narrow(ctx, &r, w)
	if err != nil {
		return err
	}
	var others []*store.Stream
	open := func(ctx context.Context, name string) (report.Source, error) {
		other, err := store.New(s.d.backend).Open(ctx, name, store.OpenOptions{MaxStaleness: s.d.stale})
		if err != nil {
			return nil, err
		}
		others = append(others, other)
		read := other.Source().(source)
		read.fresh = s.fresh
		return read, nil
	}
	err = report.Run(ctx, d, r, w, report.Options{Open: open})
	for _, other := range others {
		err = cmp.Or(err, other.Close())
	}
	return err
}

// startOf returns where the server begins a scan of the request's times.
func (s source) startOf(ctx context.Context, r store.ScanRequest) (start stream.Seq, _ error) {
	probe := store.ScanRequest{Since: r.Since, Until: r.Until, To: new(stream.Seq), Checkpoints: true}
	err := s.fetch(ctx, probe, func(step store.Records, problem error) error {
		if problem == nil {
			start = step.Cursor[0].Next.Seq
		}
		return problem
	})
	return start, err
}

// narrow returns the part of the stream that a query needs. If that skips old records, it sets
// the argument from, so that they are not reported as a gap.
func (s source) narrow(ctx context.Context, r *report.Request, w report.Writer) (download, error) {
	d := download{source: s}
	_, invalid := r.Definition()
	scan, err := scanargs.OfQuery(r.Args, s.d.schema.Unit())
	if err = errors.Join(invalid, err); err != nil || s.set {
		return d, err
	}
	d.to = scan.To
	scan.Amendments = "" // the copy has the records as stored
	if !slices.Contains([]string{"query", "candles", "bars", "levels", "gaps"}, r.Name) {
		return d, nil // the result depends on all earlier records
	}
	amends := r.Name != "gaps"
	if amends && query.HoldsExecutions(s.d.history, s.d.schema) {
		return d, nil // an amendment can be stored anywhere, also before its fill
	}
	h, err := s.openHandle(ctx)
	if err != nil {
		return d, err
	}
	defer h.release()
	start, end := stream.Seq(0), stream.Seq(h.opened.Published)
	if scan.To != nil {
		end = min(end, *scan.To)
	}
	// The copy lacks the times of dropped records, so the server decides whether the range reaches back to those.
	knowsStart := scan.From == nil && (scan.Since != nil || scan.Until != nil) && !strings.Contains(scan.Where, "ts")
	if scan.From != nil {
		start = *scan.From
	} else if start, err = s.startOf(ctx, scan); err != nil {
		return d, err
	}
	from, to, err := h.withinTimes(ctx, start, end, scan)
	setsFrom := knowsStart || from > start
	if err == nil && scan.From == nil && setsFrom { // the argument from hides the dropped prefix
		err = s.fetch(ctx, store.ScanRequest{From: new(stream.Seq), To: new(min(start, to))},
			func(_ store.Records, problem error) error {
				if gap, ok := errors.AsType[*stream.DroppedError](problem); ok {
					return w.Event(report.Event{Gap: &report.Gap{DroppedError: *gap, Prefix: true}})
				}
				return problem
			})
	}
	d.amended = amends && r.Args["amendments"] != "ignore" && query.ApplyAmendments.Applies(s.d.schema)
	if !d.amended { // otherwise a later record can bust or correct a trade within the times
		d.to = &to
	}
	if scan.From != nil || setsFrom {
		d.from, r.Args = min(from, to), maps.Clone(r.Args)
		r.Args["from"] = strconv.FormatUint(uint64(from), 10)
	}
	return d, err
}

// withinTimes narrows the range [start, end) to the request's times. The result includes all gaps.
func (s *wireStream) withinTimes(ctx context.Context, start, end stream.Seq,
	r store.ScanRequest) (from, to stream.Seq, err error) {
	hasTimes := r.Since != nil || r.Until != nil
	if !hasTimes || start >= end {
		return start, end, nil
	}
	since, until := cmp.Or(r.Since, new(int64(math.MinInt64))), cmp.Or(r.Until, new(int64(math.MaxInt64)))
	var span protocol.Span
	err = s.call(ctx, &span, func(handle uint32) protocol.Message {
		return &protocol.Span{Handle: handle, Since: *since, Until: *until, From: uint64(start), To: uint64(end)}
	})
	if span.From == span.To {
		return end, end, err
	}
	return stream.Seq(span.From), stream.Seq(span.To), err
}
