package server

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/dictionary"
	"example.com/ledger/shapes"
)

func TestLearnAfterDictionaryLoss(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		st, ctx := s.open("ops", "a", client.StreamOptions{}), bounded(t)
		check(t, errorOf(st.Learn(ctx, "sym", "ETH-USD")))
		fills, err := client.Bind[shapes.Fill](st)
		check(t, err)
		_, _, err = fills.Append(ctx, []shapes.Fill{{Sym: 1}})
		check(t, err)
		check(t, os.Remove(filepath.Join(s.root, "a", dictionary.File)))
		if codes, err := st.Learn(ctx, "sym", "TSLA"); !slices.Equal(codes, []uint64{2}) {
			t.Errorf("got codes %v, %v; want 2", codes, err)
		}
	})
}
