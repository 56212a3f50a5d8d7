package server

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestLearnAfterDictionaryLoss(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		st, ctx := s.open("ops", "a"), bounded(t)
		check(t, errorOf(st.Intern(ctx, "sym", "ETH-USD")))
		fills, err := store.Bind[shapes.Fill](st)
		check(t, err)
		_, err = fills.Append(ctx, []shapes.Fill{{Sym: 1}})
		check(t, err)
		check(t, os.Remove(filepath.Join(s.root, "a", dictionary.File)))
		codes, err := st.Intern(ctx, "sym", "TSLA")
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
		st, ctx := s.open("ops", "a"), bounded(t)
		wantError(t, "client", errorOf(st.Intern(ctx, "sym", "M\xdcV", "M\xd6V")), stream.ErrOption)
		if s.node != nil {
			wantError(t, "node", errorOf(s.node.Pin("a", [16]byte{}).Learn(ctx, "sym", "M\xdcV", "M\xd6V")), stream.ErrOption)
		}
		c := s.raw("ops")
		opened := c.open(&protocol.Open{Name: "a"})
		request := &protocol.Learn{Handle: opened.Handle, JSON: []byte(`{"field":"sym","texts":["` + "M\xdcV" + `"]}`)}
		wantError(t, "wire", c.want(c.ask(request), &protocol.Learn{}), stream.ErrOption)
		wantUntouched(t, st)
	})
}
