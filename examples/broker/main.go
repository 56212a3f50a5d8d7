// Command broker journals the orders on its standard input, fills each exactly once, and prints the positions.
// Kill it at any time, and run it again with the same input or a longer one:
//
//	broker LOCATION [DIR] < orders.jsonl
//
// Its snapshots are in a stream. DIR is a directory of snapshots to move from.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"example.com/ledger/replay"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

type Order struct {
	TS      time.Time
	ClOrdID string      `ledger:"client_order_id,char24"`
	Account string      `ledger:"account,dict=u32"`
	Sym     string      `ledger:"sym,dict=u16"`
	Px      json.Number `ledger:"px,scale=4"`
	Qty     int64       // negative for a sale
	Line    uint64      `json:"-"` // of the input
}

type Fill struct {
	Order
	ExecID   string `ledger:"exec_id,char32"`
	Position int64  // of the account in the symbol, after this fill
}

// Positions is the state. It is keyed by account and symbol.
type Positions map[string]int64

func (p Positions) Apply(o *Order, out []Fill) []Fill {
	key := o.Account + " " + o.Sym
	p[key] += o.Qty
	return append(out, Fill{Order: *o, ExecID: "X-" + o.ClOrdID, Position: p[key]})
}

func (p Positions) MarshalBinary() ([]byte, error) { return json.Marshal(p) }

func (p Positions) UnmarshalBinary(b []byte) error { return json.Unmarshal(b, &p) }

func main() {
	if len(os.Args) < 2 || len(os.Args) > 3 {
		log.Fatal("usage: broker LOCATION [DIR] < orders.jsonl")
	}
	ctx := context.Background()
	db := must(connect.Open(ctx, os.Args[1], connect.Options{}))
	orders := must(store.Ensure[Order](ctx, db, "orders", store.Config{}))
	fills := must(store.Ensure[Fill](ctx, db, "fills", store.Config{}))

	// Each order has its line, so the last stored one says where an earlier run has ended.
	gateway := must(orders.OpenProducer(ctx, "gateway", store.ProducerOptions{Takeover: true}))
	var done uint64
	if last := must(gateway.Last(ctx)); len(last) > 0 {
		done = last[0].Line
	}
	input := json.NewDecoder(os.Stdin)
	for line := uint64(1); ; line++ {
		o := Order{Line: line}
		err := input.Decode(&o)
		if err == io.EOF {
			break
		}
		check(err)
		if line <= done {
			continue
		}
		_, err = gateway.Send(ctx, []Order{o})
		if errors.Is(err, schema.ErrID) {
			log.Printf("line %d is rejected: %v", line, err)
			continue
		}
		check(err)
	}
	check(gateway.Flush(ctx))

	positions := Positions{}
	options := replay.Options{Snapshots: must(replay.EnsureSnapshots(ctx, db, "positions"))}
	if len(os.Args) == 3 {
		options.Dir = os.Args[2]
	}
	check(replay.Run(ctx, orders, fills, positions, options))
	check(db.Close())
	fmt.Println(positions)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
