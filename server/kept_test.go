package server

import (
	"testing"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
)

func TestKeepNeedsTheAdminOfAllStreams(t *testing.T) {
	type fill struct {
		Time    time.Time `ledger:"ts"`
		Account uint32
		Sym     uint32
		Side    shapes.Side
		Px, Qty int64
	}
	atEachSite(t, func(t *testing.T, s *site) {
		ctx := bounded(t)
		s.grant("desk read *", "owner admin fills")
		check(t, errorOf(store.Ensure[fill](ctx, s.open("ops", "a").Store(), "fills", store.Config{Capacity: 16})))
		for name, isAllowed := range map[string]bool{"desk": false, "owner": false, "ops": true} {
			fills := s.open(name, "fills")
			check(t, errorOf(fills.Query(ctx, "positions", nil)))
			_, err := fills.Query(ctx, "positions", report.Args{"keep": "true"})
			if isAllowed {
				check(t, err)
			} else {
				wantError(t, "--keep by "+name, err, ErrAccess)
			}
			if _, isKnown := report.KeptQueries(ctx, fills.Source()); isKnown != isAllowed {
				t.Errorf("%s gets the outlook: %v", name, isKnown)
			}
		}
	})
}
