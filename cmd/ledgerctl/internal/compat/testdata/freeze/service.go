package main

import (
	"context"
	"encoding/json"
	"fmt"

	"example.com/ledger/replay"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

type order struct {
	TS      int64
	ID      string `ledger:"id,char16"`
	Account string `ledger:"account,dict"`
	Qty     int64
}

// totals outputs each order with the sum of its account's quantities so far.
type totals map[string]int64

func (s totals) Apply(in *order, out []order) []order {
	s[in.Account] += in.Qty
	return append(out, order{in.TS, in.ID, in.Account, s[in.Account]})
}

func (s totals) MarshalBinary() ([]byte, error) { return json.Marshal(s) }
func (s totals) UnmarshalBinary(b []byte) error { return json.Unmarshal(b, &s) }

// service leaves snapshots at the inputs 100 and 200, and is killed when it has stored 250 outputs.
func main() {
	ctx := context.Background()
	db, err := local.Open("data", local.Options{})
	check(err)
	in, err := store.Ensure[order](ctx, db, "orders", store.Config{Capacity: 100})
	check(err)
	out, err := store.Ensure[order](ctx, db, "totals", store.Config{Capacity: 100})
	check(err)
	options := replay.Options{Dir: "snapshots", Version: 3, OnStep: func(p replay.Progress) error {
		if p.Input == 250 {
			kill("data/totals", 2)
		}
		return nil
	}}
	for from := 0; from < 250; from += 100 {
		var orders []order
		for i := from; i < min(from+100, 250); i++ {
			orders = append(orders, order{int64(i), fmt.Sprint("ORDER-", i), fmt.Sprint("A", i%3), int64(1 + i%3)})
		}
		_, err = in.Append(ctx, orders)
		check(err)
		check(replay.Run(ctx, in, out, totals{}, options))
	}
}
