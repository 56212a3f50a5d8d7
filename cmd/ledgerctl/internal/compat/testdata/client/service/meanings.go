package main

import (
	"fmt"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/store"
)

// .ci/compat leaves this file out for the releases before 14d280ed, whose API lacks what it uses.
func init() {
	additions["14d280ed"] = storeForeignType
}

// A deal has no tags, as if it came from an exchange's SDK.
type deal struct {
	At     time.Time
	Market string
	Way    int8
	Rate   float64
	Amount float64
	Rebate *float64
}

func storeForeignType(db *store.Store) {
	check(store.Register[deal](map[string]string{
		"At": "ts", "Market": "sym,dict", "Way": "side,buy=1,sell=2", "Rate": "rate,scale=2,role=price",
		"Amount": "qty,scale=8,round", "Rebate": "rebate,scale=8,null=min",
	}))
	deals := must(store.Ensure[deal](ctx, db, "go-deals", store.Config{Capacity: 16}))
	at := time.Unix(1700000000, 0)
	must(deals.Append(ctx, []deal{{at, "ACME", 1, 10.25, 3, new(0.5)}, {at, "ACME", 2, 11, 1, nil}}))
	for _, read := range must(deals.Find(ctx, "sym", "ACME")) {
		fmt.Println("a deal", read.Way, read.Rate, read.Amount, read.Rebate == nil)
	}
	args := report.Args{"select": "count(), avg(rebate), sum(qty)", "where": "side == buy"}
	fmt.Println("purchases", must(deals.Stream().Query(ctx, "query", args)).Rows)
}
