package replay_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"example.com/ledger/replay"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

type Order struct {
	Seq     uint64
	TS      time.Time
	Qty     int64
	Account string `ledger:"account,dict=u32"`
}

// limiter passes on orders until an account has ordered 100.
type limiter struct{ Ordered map[string]int64 }

func (l *limiter) Apply(o *Order, accepted []Order) []Order {
	if l.Ordered[o.Account]+o.Qty > 100 {
		return accepted
	}
	l.Ordered[o.Account] += o.Qty
	return append(accepted, *o)
}

func (l *limiter) MarshalBinary() ([]byte, error) { return json.Marshal(l) }
func (l *limiter) UnmarshalBinary(b []byte) error { return json.Unmarshal(b, l) }

func Example() {
	ctx := context.Background()
	dir := must(os.MkdirTemp("", "replay"))
	defer func() { check(os.RemoveAll(dir)) }()
	db := must(local.Open(dir, local.Options{}))
	defer func() { check(db.Close()) }()
	orders := must(store.Ensure[Order](ctx, db, "orders", store.Config{}))
	accepted := must(store.Ensure[Order](ctx, db, "accepted", store.Config{}))

	// Each run starts with a new state, as a restarted program does.
	for _, qty := range []int64{60, 50, 40} {
		must(orders.Append(ctx, []Order{{TS: time.Now(), Account: "ann", Qty: qty}}))
		state := &limiter{Ordered: map[string]int64{}}
		check(replay.Run(ctx, orders, accepted, state, replay.Options{Dir: filepath.Join(dir, "snapshots")}))
	}
	for batch, err := range accepted.Scan(ctx, store.ScanRequest{}) {
		for _, o := range must(batch, err) {
			fmt.Println("accepted", o.Qty)
		}
	}
	// Output:
	// accepted 60
	// accepted 40
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
