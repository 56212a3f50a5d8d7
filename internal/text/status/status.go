// Package status turns what is known about a stream, its segments and its consumers into the cells that
// ledgerctl and the HTTP API show.
package status

import (
	"time"

	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A Row writes times as people read them, or as integers if Raw is set.
type Row struct {
	listing.Row
	Raw bool
}

// TimeKind is the kind of the columns that Times and Millis fill.
func (r *Row) TimeKind() listing.Kind {
	if r.Raw {
		return listing.Exact
	}
	return listing.Time
}

// SpanKind is the kind of the columns that Span fills.
func (r *Row) SpanKind() listing.Kind {
	if r.Raw {
		return listing.Exact
	}
	return listing.Text
}

// time adds a time in the unit u, or nothing if it is not known.
func (r *Row) time(ts int64, u schema.Unit, known bool) {
	switch {
	case !known:
		r.Empty()
	case r.Raw:
		r.Int(ts)
	default:
		r.Buf = units.AppendTime(r.Buf, ts, u)
		r.End()
	}
}

// Times adds the smallest and the largest time of n records: nothing if n is 0.
func (r *Row) Times(lo, hi int64, u schema.Unit, n uint64) {
	r.time(lo, u, n > 0)
	r.time(hi, u, n > 0)
}

// Millis adds Unix milliseconds, or nothing for 0.
func (r *Row) Millis(ms int64) { r.time(ms, schema.Millisecond, ms != 0) }

// Moment adds a time in milliseconds, or nothing for the zero time.
func (r *Row) Moment(t time.Time) { r.time(t.UnixMilli(), schema.Millisecond, !t.IsZero()) }

// Span adds how much later one time of the unit u is than another.
func (r *Row) Span(n int64, u schema.Unit) {
	if r.Raw {
		r.Int(n)
		return
	}
	r.Text(SpanText(n, u))
}

// SpanText formats n units roughly, or the longest duration if it is longer.
func SpanText(n int64, u schema.Unit) string {
	return units.FormatRoughly(timemath.Duration(n, u.PerSecond()))
}

// SegmentColumns returns the columns that Segment fills.
func (r *Row) SegmentColumns() []listing.Column {
	return []listing.Column{
		{Name: "file"},
		{Name: "first_seq", Kind: listing.Exact},
		{Name: "count", Kind: listing.Number},
		{Name: "min_ts", Kind: r.TimeKind()},
		{Name: "max_ts", Kind: r.TimeKind()},
		{Name: "sealed_at", Kind: r.TimeKind()},
		{Name: "bytes", Kind: listing.Number},
		{Name: "layout"},
		{Name: "state"},
	}
}

// Segment adds the cells of a segment of a stream with the unit u.
func (r *Row) Segment(s stream.SegmentInfo, u schema.Unit) {
	r.Text(s.File)
	r.Uint(uint64(s.First))
	r.Uint(s.Count)
	r.Times(s.MinTime, s.MaxTime, u, s.Count)
	r.Millis(s.SealedAt)
	r.Int(s.Bytes)
	r.Text(s.Layout.String())
	r.Text(s.State)
}

// ConsumerColumns returns the columns that Consumer fills.
func (r *Row) ConsumerColumns() []listing.Column {
	return []listing.Column{
		{Name: "consumer"},
		{Name: "position", Kind: listing.Exact},
		{Name: "lag", Kind: listing.Number},
		{Name: "lag_time", Kind: r.SpanKind()},
		{Name: "hold", Kind: listing.Exact},
		{Name: "held_from", Kind: listing.Exact},
		{Name: "committed_at", Kind: r.TimeKind()},
	}
}

// Consumer adds the cells of a consumer of a stream with the unit u.
func (r *Row) Consumer(c stream.ConsumerInfo, u schema.Unit) {
	r.Text(c.Name)
	r.Uint(uint64(c.Position.Seq))
	r.Uint(c.Lag)
	r.Span(c.LagTime, u)
	r.Uint(c.Hold)
	r.UintIf(c.Hold > 0, uint64(c.HeldFrom()))
	r.Moment(c.At)
}
