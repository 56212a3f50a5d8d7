package server

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func TestLearnAfterDictionaryLoss(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		st, ctx := s.open("ops", "a", client.StreamOptions{}), bounded(t)
		check(t, errorOf(st.Learn(ctx, "sym", "ETH-USD"))) //nolint:staticcheck // a released API
		fills, err := client.Bind[shapes.Fill](st)         //nolint:staticcheck // a released API
		check(t, err)
		_, _, err = fills.Append(ctx, []shapes.Fill{{Sym: 1}})
		check(t, err)
		check(t, os.Remove(filepath.Join(s.root, "a", dictionary.File)))
		//nolint:staticcheck // a released API
		codes, err := st.Learn(ctx, "sym", "TSLA")
		if s.node == nil {
			wantError(t, "learn", err, stream.ErrCorrupt)
		} else if !slices.Equal(codes, []uint64{2}) { // the cluster's log has the strings
			t.Errorf("got codes %v, %v; want 2", codes, err)
		}
	})
}

// TestLearnInvalidUTF8: JSON would turn both Latin-1 strings into the same one, with one code.
func TestLearnInvalidUTF8(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		st, ctx := s.open("ops", "a", client.StreamOptions{}), bounded(t)
		//nolint:staticcheck // a released API
		wantError(t, "client", errorOf(st.Learn(ctx, "sym", "M\xdcV", "M\xd6V")), stream.ErrOption)
		if s.node != nil {
			wantError(t, "node", errorOf(s.node.Learn(ctx, "a", "sym", "M\xdcV", "M\xd6V")), stream.ErrOption)
		}
		c := s.raw("ops")
		opened := c.open(&protocol.Open{Name: "a"})
		request := &protocol.Learn{Handle: opened.Handle, JSON: []byte(`{"field":"sym","texts":["` + "M\xdcV" + `"]}`)}
		wantError(t, "wire", c.want(c.ask(request), &protocol.Learn{}), stream.ErrOption)
		wantUntouched(t, st)
	})
}
