package query_test

import (
	"errors"
	"fmt"
	"testing"

	"example.com/ledger/internal/testkit/schematest/evolved"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// TestChangedRoles checks that a trading query either keeps its result or is refused after any field is
// renamed, retired or widened.
func TestChangedRoles(t *testing.T) {
	first := evolved.Schema(t, "px:i32", "qty:i32", "order:u32", "trade:u64", "taker_acct:u32", "maker_acct:u32",
		"flags:u32", "sym:u16", "venue:u16", "kind:u8", "side:u8", "bid_px:i32", "bid_qty:i32")
	var rows []byte
	for i := range int64(13) {
		id := i % 12 // the last record busts the first
		kind := []int64{int64(shapes.Limit), int64(shapes.Execute)}[id/8]
		row := make([]byte, first.Width())
		for k, v := range []int64{10 + id%2, 9 - id/8*7, id%8 + 1, id/4 + 1, 1, 2, i / 12 * shapes.FlagBust,
			id % 2, id / 2 % 2, kind, id % 2, id, id % 3} {
			evolved.Must(t, first.PutInt(row, k, v))
		}
		rows = append(rows, row...)
	}
	changes := []schema.Change{{Widen: []schema.Field{{Name: "flags", Kind: schema.U64}}}}
	for _, f := range first.Fields() {
		changes = append(changes, schema.Change{Retire: []string{f.Name}},
			schema.Change{Rename: []schema.Rename{{From: f.Name, To: "other"}}})
	}
	for _, c := range changes {
		s, err := stream.Create(t.TempDir(), stream.Options{Schema: first, Capacity: 16, Durability: stream.Os})
		evolved.Must(t, err)
		_, _, err = s.Append(rows)
		evolved.Must(t, err)
		info, err := s.Alter(stream.Change{Schema: &c})
		evolved.Must(t, err)
		want, got := tradingResults(t, s, first), tradingResults(t, s, info.Schema)
		for name, result := range got {
			if want[name] == "refused" || result != "refused" && result != want[name] {
				t.Errorf("%s after %+v:\n got %s\nwant %s", name, c, result, want[name])
			}
		}
		evolved.Must(t, s.Close())
	}
}

func tradingResults(t *testing.T, s *stream.Stream, version *schema.Schema) map[string]string {
	t.Helper()
	snap, err := s.SnapshotWith(stream.ReadOptions{Schema: version})
	evolved.Must(t, err)
	defer func() { evolved.Must(t, snap.Close()) }()
	text := func(result any, err error) string {
		if errors.Is(err, query.ErrInvalid) {
			return "refused"
		}
		evolved.Must(t, err)
		return fmt.Sprint(result)
	}
	from := func() *query.Query { // nothing declares the kinds, so every record counts
		q := query.From(snap)
		q.Environment().ChecksFills = true
		return q
	}
	ctx := t.Context()
	return map[string]string{
		"candles":   text(from().Every(100).Candles(ctx, query.CandleOptions{Quantity: "qty"})),
		"bids":      text(from().Every(100).Candles(ctx, query.CandleOptions{Price: "bid_px", Quantity: "qty"})),
		"levels":    text(from().VolumeAtPrice(ctx, query.LevelOptions{Side: "side"})),
		"positions": text(from().Positions(ctx, query.PositionOptions{})),
		"book":      text(from().Books(ctx, query.BookOptions{})),
	}
}
