package cli

import (
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/status"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// addSize adds a number of bytes, or nothing if it is unknown.
func addSize(r *status.Row, bytes *int64) {
	if bytes == nil {
		r.Empty()
		return
	}
	r.Int(*bytes)
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

// statColumns are those of stat.
func statColumns(r *status.Row) []listing.Column {
	return []listing.Column{
		{Name: "records", Kind: listing.Number},
		{Name: "segments", Kind: listing.Number},
		{Name: "bytes", Kind: listing.Number},
		{Name: "first_seq", Kind: listing.Exact},
		{Name: "next_seq", Kind: listing.Exact},
		{Name: "durable_seq", Kind: listing.Exact},
		{Name: "min_ts", Kind: r.TimeKind()},
		{Name: "max_ts", Kind: r.TimeKind()},
		{Name: "appended", Kind: listing.Number},
		{Name: "dropped", Kind: listing.Number},
		{Name: "syncs", Kind: listing.Number},
		{Name: "durability"},
		{Name: "layout"},
		{Name: "capacity", Kind: listing.Number},
		{Name: "width", Kind: listing.Number},
		{Name: "sync_every"},
		{Name: "append_time"},
		{Name: "retention"},
		{Name: "schema"},
		{Name: "consumers", Kind: listing.Number},
		{Name: "lag", Kind: listing.Number},
		{Name: "lag_time", Kind: r.SpanKind()},
		{Name: "writer", Kind: listing.Exact},
		{Name: "tiered_records", Kind: listing.Number},
		{Name: "tiered_bytes", Kind: listing.Number},
		{Name: "tier", Null: true},
		{Name: "evidence"},
		{Name: "directory_bytes", Kind: listing.Number},
		{Name: "indexed_records", Kind: listing.Number},
		{Name: "meanings", Null: true},
	}
}

// addStat adds the cells of statColumns before writer. known is true where the writer's own
// counts are.
func addStat(r *status.Row, s stream.Stats, i store.Config, known bool) {
	r.Uint(s.Records)
	r.Int(int64(s.Segments))
	r.Int(s.Bytes)
	r.Uint(uint64(s.FirstSeq))
	r.Uint(uint64(s.NextSeq))
	r.Uint(uint64(s.DurableSeq))
	r.Times(s.MinTime, s.MaxTime, i.Schema.Unit(), s.Records)
	r.Uint(uint64(s.NextSeq - s.StartSeq)) // numbers are dense
	r.Uint(s.Dropped)
	r.UintIf(known, s.FileSyncs+s.DirSyncs)
	r.Text(i.Durability.String())
	r.Text(i.Layout.String())
	r.Int(int64(i.Capacity))
	r.Int(int64(i.Schema.Width()))
	if i.SyncEvery == 0 {
		r.Empty()
	} else {
		r.Text(units.FormatDuration(i.SyncEvery))
	}
	r.Text(yesNo(i.AppendTime))
	r.Text(policyText(i.Retention, i.Schema.Unit()))
	r.Text(i.Schema.String())
	if s.ConsumersErr != nil {
		r.Empty()
		r.Empty()
		r.Empty()
		return
	}
	r.Int(int64(len(s.Consumers)))
	r.Uint(s.Lag())
	r.Span(s.LagTime(), i.Schema.Unit())
}
