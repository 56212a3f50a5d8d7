package everywhere

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A mixedFill has a field of each form.
type mixedFill struct {
	Seq     uint64
	TS      time.Time
	Side    uint8
	ID      string   `ledger:"id,char24"`
	Short   string   `ledger:"short,char8"`
	Raw     [16]byte `ledger:"raw,char16"`
	Trade   string   `ledger:"trade,uuid"`
	Sym     string   `ledger:"sym,dict=u16"`
	Qty     int      `ledger:"qty,i32"`
	Px      string   `ledger:"px,scale=1"`
	VenueTS time.Time
}

func randomMixedFill(random *rand.Rand, seq int) mixedFill {
	pick := func(texts ...string) string { return texts[random.IntN(len(texts))] }
	f := mixedFill{Seq: uint64(seq), TS: time.Unix(0, random.Int64()-1<<62).UTC(), Side: uint8(seq),
		ID: pick("", "é", fmt.Sprint("ORDER-", seq), fmt.Sprintf("%024d", seq)), Short: pick("", "A", "12345678"),
		Trade: pick("", fmt.Sprintf("%08x-89ab-cdef-0123-456789abcdef", seq)), Qty: random.IntN(400) - 1,
		Sym: pick("", "ACME", "BTC-USD-PERPETUAL"), Px: fmt.Sprint(seq, ".5")}
	copy(f.Raw[:], fmt.Sprint("EXECUTION-", seq))
	if seq%3 == 0 {
		f.VenueTS = f.TS
	}
	return f
}

// keepFills copies the structs, and keeps their strings.
func keepFills(t *testing.T, batches iter.Seq2[[]mixedFill, error], n int) (all []mixedFill) {
	for batch, err := range batches {
		check(t, err)
		for i, f := range batch {
			all = append(all, f)
			batch[i].ID = "changed by the caller"
		}
		if len(all) >= n {
			break
		}
	}
	return all
}

func TestAllWaysToAppendAndReadAgree(t *testing.T) {
	t.Parallel()
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		ctx, random := t.Context(), rand.New(rand.NewPCG(105, 2))
		for _, layout := range []segment.Layout{segment.Columns, segment.Packed, segment.Rows} {
			fills := must(store.Ensure[mixedFill](ctx, db, layout.String(), store.Config{Capacity: 1024, Layout: layout}))
			var want []mixedFill
			for round := range 20 {
				from := len(want)
				for range 1 + round%2*random.IntN(700) {
					want = append(want, randomMixedFill(random, len(want)))
				}
				done := must(fills.Append(ctx, want[from:]))
				if len(done) != 1 || int(done[0].First) != from || int(done[0].End) != len(want) {
					t.Fatalf("records from %d are said to be at %v", from, done)
				}
				if round == 8 { // later segments are read in another version than they have
					added := schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.I64}}}}
					must(fills.Stream().Alter(ctx, stream.Change{Schema: &added}))
				}
			}
			reversed := slices.Clone(want)
			slices.Reverse(reversed)
			most := slices.DeleteFunc(slices.Clone(want), func(f mixedFill) bool { return f.Qty < 0 })
			for name, c := range map[string]struct {
				batches iter.Seq2[[]mixedFill, error]
				want    []mixedFill
			}{
				"kept":     {fills.Scan(ctx, store.ScanRequest{}), want},
				"reused":   {fills.ScanReusing(ctx, store.ScanRequest{From: new(stream.Seq(7))}), want[7:]},
				"reversed": {fills.ScanReusing(ctx, store.ScanRequest{Reverse: true}), reversed},
				"filtered": {fills.ScanReusing(ctx, store.ScanRequest{Where: "qty >= 0"}), most},
				"consumed": {fills.ConsumeReusing(ctx, "risk", store.ConsumeOptions{}), want},
			} {
				if !slices.Equal(keepFills(t, c.batches, len(c.want)), c.want) {
					t.Errorf("%v, %s: the records differ", layout, name)
				}
			}
		}
	})
}

func TestDeclaredStringsNeedNoRequest(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		fills := must(store.Ensure[mixedFill](s.ctx, s.db, "fills", store.Config{}))
		wantError(s.T, fills.Declare(s.ctx, "qty", "ACME"), stream.ErrOption)
		wantError(s.T, fills.Declare(s.ctx, "sym", "CRUX", "\xff"), stream.ErrOption)
		for range 2 {
			check(s.T, fills.Declare(s.ctx, "sym", "ACME", "", "BOLT", "ACME"))
			if n := must(fills.Stream().Dictionary(s.ctx)).Len("sym"); n != 2 {
				s.Errorf("%d strings, want 2", n)
			}
			s.deafen()
			must(fills.Encode(s.ctx, nil, []mixedFill{{TS: time.Now(), Sym: "BOLT", Px: "1"}}))
			s.hear()
			s.breakConnections()
			must(fills.Stream().Describe(s.ctx))
		}
	}, "directory", "server", "cluster")
}
