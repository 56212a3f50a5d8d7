package client

import (
	"reflect"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Positions that a server saved can be continued on a download, and the other way round, in every version.
func TestDownloadKeepsVersions(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for name, partitions := range map[string]int{"plain": 0, "set": 3} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, partitions)
			handles, saved := []*store.Stream{f.Stream}, []string{""}
			for i, c := range []schema.Change{
				{Add: []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.U32}, Default: 7}}},
				{Widen: []schema.Field{{Name: "qty", Kind: schema.I64}}, Retire: []string{"fee"}},
				{Add: []schema.NewField{{Field: schema.Field{Name: "venue", Kind: schema.U8}, Default: 1}}},
			} {
				f.fill(10*i, 10*i+10)
				saved = append(saved, string(must(positions(f, f.Stream, "", false)).State))
				handles = append(handles, must(f.WithSchema(must(f.Alter(f.ctx, stream.Change{Schema: &c})).Schema)))
			}
			must(must(store.Bind[shapes.Fill](f.direct)).Append(f.ctx, []shapes.Fill{{TS: 99, Px: 1, Qty: 1, Sym: 1}}))
			for v, s := range handles {
				for i, opening := range saved {
					want, refused := positions(f, s, opening, false)
					f.notes = nil
					got, err := positions(f, s, opening, true)
					if (err == nil) != (refused == nil) || !reflect.DeepEqual(got, want) || len(f.notes) == 0 {
						t.Errorf("version %d, state %d: the download differs; errors %v and %v", v+1, i, err, refused)
					}
					if (refused != nil) != (v == 3 && opening != "") { // venue changes how fills count
						t.Errorf("version %d, state %d: the server's error is %v", v+1, i, refused)
					}
				}
			}
		})
	}
}

func positions(f *fixture, s *store.Stream, opening string, download bool) (*report.Table, error) {
	args := report.Args{"save": "1", "taker": "taker", "maker": "maker"}
	if opening != "" {
		args["opening"] = opening
	}
	if !download {
		return s.Query(f.ctx, "positions", args)
	}
	table := new(report.Table)
	err := report.Run(f.ctx, s.Source(), report.Request{Name: "positions", Args: args}, table, report.Options{})
	if err != nil {
		return nil, err
	}
	return table, nil
}
