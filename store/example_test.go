package store_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

type Fill struct {
	Seq     uint64
	TS      time.Time // when we received it
	VenueTS time.Time // when the venue matched it; may be unknown
	Px      int64     `ledger:"px,scale=8"`
	Qty     int64     `ledger:"qty,scale=8"`
	Fee     int64     `ledger:"fee,scale=8"`
	ExecID  string    `ledger:"exec_id,char32"`
	ClOrdID string    `ledger:"client_order_id,char24"`
	Account string    `ledger:"account,dict=u32"`
	Sym     string    `ledger:"sym,dict=u32"`
	Side    shapes.Side
	HasFee  bool
}

// temporary opens an empty store. A program passes its own directory to local.Open, or a URL to connect.Open.
func temporary() (db *store.Store, remove func()) {
	dir := must(os.MkdirTemp("", "ledger-example"))
	db = must(local.Open(dir, local.Options{}))
	return db, func() { must(0, errors.Join(db.Close(), os.RemoveAll(dir))) }
}

var opening = time.Date(2026, 10, 12, 9, 30, 0, 0, time.UTC)

func someFills() []Fill {
	return []Fill{
		{TS: opening, Px: 64123_50000000, Qty: 3_00000000, ClOrdID: "A-17", Account: "alice", Sym: "BTC-USD"},
		{TS: opening, Px: 64124_00000000, Qty: 1_00000000, ClOrdID: "B-4", Account: "bob", Sym: "BTC-USD"},
	}
}

func ExampleEnsure() {
	ctx := context.Background()
	db, remove := temporary()
	defer remove()

	fills := must(store.Ensure[Fill](ctx, db, "fills", store.Config{}))
	fmt.Println(fills.Stream().Schema().Width(), "bytes")
	must(fills.Append(ctx, someFills()))
	for batch, err := range fills.Scan(ctx, store.ScanRequest{Where: `account == "bob"`}) {
		for _, f := range must(batch, err) {
			fmt.Println(f.Seq, f.TS, f.ClOrdID, f.Sym)
		}
	}
	// Output:
	// 120 bytes
	// 1 2026-10-12 09:30:00 +0000 UTC B-4 BTC-USD
}

// The error says how to bring the stream up to date.
func ExampleEnsure_changed() {
	ctx := context.Background()
	dir := must(os.MkdirTemp("", "ledger-example"))
	defer os.RemoveAll(dir)
	db := must(local.Open(dir, local.Options{}))
	defer db.Close()

	{
		type Fill struct{ TS time.Time }
		must(store.Ensure[Fill](ctx, db, "fills", store.Config{}))
	}
	type Fill struct {
		TS  time.Time
		Fee int64 `ledger:"fee,scale=8"`
	}
	_, err := store.Ensure[Fill](ctx, db, "fills", store.Config{})
	fmt.Println(strings.NewReplacer(": run", ":\nrun", dir+string(os.PathSeparator), "data/").Replace(err.Error()))
	// Output:
	// ledger: the stream has a different schema: fills: the stream has no field for Fill.Fee:
	// run ledgerctl alter data/fills --add fee:i64:8
}

func ExampleQuery() {
	ctx := context.Background()
	db, remove := temporary()
	defer remove()
	fills := must(store.Ensure[Fill](ctx, db, "fills", store.Config{}))
	must(fills.Append(ctx, someFills()))

	type Volume struct {
		Sym  string
		Qty  int64   `ledger:"sum(qty),scale=8"`
		VWAP float64 `ledger:"vwap(px,qty)"`
	}
	args := report.Args{"select": "sum(qty), vwap(px,qty)", "by": "sym"}
	fmt.Println(must(store.Query[Volume](ctx, fills.Stream(), "query", args)))
	// Output: [{BTC-USD 400000000 64123.625}]
}

// A program that starts again skips the batches that its name has stored.
func ExampleProducer() {
	ctx := context.Background()
	db, remove := temporary()
	defer remove()
	fills := must(store.Ensure[Fill](ctx, db, "fills", store.Config{}))

	for _, input := range [][]Fill{someFills()[:1], someFills()} {
		feed := must(fills.OpenProducer(ctx, "drop-copy", store.ProducerOptions{Takeover: true}))
		for _, f := range input[feed.Newest():] {
			must(feed.Send(ctx, []Fill{f}))
			fmt.Println("sent", f.ClOrdID)
		}
		must(0, feed.Close())
	}
	// Output:
	// sent A-17
	// sent B-4
}

func ExampleTyped_Consume() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	db, remove := temporary()
	defer remove()
	reports := must(store.Ensure[Fill](ctx, db, "fills", store.Config{}))
	must(reports.Append(ctx, someFills()))

	handle := func(batch []Fill) {
		fmt.Println(len(batch), "fills")
		stop()
	}
	risk := func() error {
		for batch, err := range reports.Consume(ctx, "risk", store.ConsumeOptions{}) {
			switch {
			case errors.Is(err, stream.ErrDropped), errors.Is(err, stream.ErrRewound):
				log.Print(err) // names the records that were dropped or replaced
				continue
			case err != nil:
				return err
			}
			handle(batch)
		}
		return nil
	}
	fmt.Println(errors.Is(risk(), context.Canceled))
	// Output:
	// 2 fills
	// true
}
