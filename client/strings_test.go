package client

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/volumetest"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// The code of a buy is 0, which is also that of no string.
func TestStoredBuysTakeNoStrings(t *testing.T) {
	db := newHost(t, t.TempDir(), server.Options{}).dial(Options{}).Store()
	layout := must(schema.New(schema.Nanosecond, schema.Field{Name: "side", Kind: schema.U8},
		schema.Field{Name: "exec", Kind: schema.Char8}))
	for name, want := range map[string]error{"empty": nil, "buys": stream.ErrOption} {
		wantError(t, db.Create(t.Context(), name, store.Config{Schema: layout, Capacity: 64}), nil)
		s := must(db.Open(t.Context(), name, store.OpenOptions{}))
		if name == "buys" {
			must(s.Append(t.Context(), make([]byte, layout.Width())))
		}
		wantError(t, failure(s.Intern(t.Context(), "side", "buy")), want)
	}
}

// After a rollback, the string that a tail awaits gets a code that another string had.
func TestLocalFilterAcrossRollback(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	root := newRoot(t, stream.Commit, "a")
	h := newHost(t, root, server.Options{})
	add := func(ts int64, sym string) {
		s := must(h.dial(Options{}).Store().Open(ctx, "a", store.OpenOptions{}))
		code := must(s.Intern(ctx, "sym", sym))[0]
		must(must(store.Bind[shapes.Fill](s)).Append(ctx, []shapes.Fill{{TS: ts, Sym: uint16(code)}}))
	}
	add(1, "A")
	h.stop(ctx)
	rollBack := volumetest.Snapshot(t, root)
	h.start()
	add(2, "lost")
	add(3, "A")

	s := must(h.dial(Options{OnNote: func(string) {}}).Store().Open(ctx, "a", store.OpenOptions{}))
	where := `sym in ["A", "B"]` + strings.Repeat(" ", 5000) + "&& qty == 0" // too long for the server
	var got []int64
	for step, err := range s.Scan(ctx, store.ScanRequest{Where: where, From: new(stream.Seq), Follow: true}) {
		if errors.As(err, new(*stream.RewoundError)) {
			continue
		}
		got = append(got, times(s.Schema(), must(must(step, err).AppendRows(nil)))...)
		if last := got[len(got)-1]; last == 5 {
			break
		} else if last == 3 {
			h.stop(ctx)
			rollBack()
			h.start()
			add(4, "B")
			add(5, "A")
		}
	}
	if !slices.Equal(got, []int64{1, 3, 4, 5}) {
		t.Errorf("got the times %v", got)
	}
}
