package main

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

func allRecords[T any](t *testing.T, dir string) (all []T) {
	t.Helper()
	db, err := local.Open("", local.Options{})
	if err != nil {
		t.Fatal(err)
	}
	s, err := db.Open(t.Context(), dir, store.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	typed, err := store.Bind[T](s)
	if err == nil {
		err = read(t.Context(), typed, 0, func(r *T) error { all = append(all, *r); return nil })
	}
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	return all
}

// Each fill becomes one trade with its orders' accounts, however often the day is resumed.
func TestTrades(t *testing.T) {
	dir := t.TempDir()
	for _, orders := range []string{"1000", "4000", "4000"} {
		program(t, exitFine, small(dir, "--trades", "--orders", orders)...)
	}
	orders := allRecords[shapes.Order](t, filepath.Join(dir, "orders"))
	fills := allRecords[shapes.Fill](t, filepath.Join(dir, "fills"))
	trades := allRecords[shapes.Trade](t, filepath.Join(dir, "trades"))
	if len(trades) != len(fills) || len(fills) == 0 {
		t.Fatalf("%d trades of %d fills", len(trades), len(fills))
	}
	for i, f := range fills {
		maker := orders[f.Maker].Account
		if f.Flags&shapes.FlagHidden != 0 {
			maker = 0
		}
		if g := trades[i]; g.TS != f.TS || g.Px != int64(f.Px) || g.Qty != int64(f.Qty) || g.Sym != uint32(f.Sym) ||
			g.Side != f.Side || g.TakerAcct != orders[f.Taker].Account || g.MakerAcct != maker {
			t.Fatalf("fill %+v became %+v", f, g)
		}
	}
}

func TestTradesAfterRetention(t *testing.T) {
	args := []string{"--dir", t.TempDir(), "--orders", "40000", "--batch", "2048", "--keep", "1"}
	program(t, exitFine, args...)
	if out := program(t, exitFailed, append(args, "--trades")...); !strings.Contains(out, "needs the whole day") {
		t.Error(out)
	}
}
