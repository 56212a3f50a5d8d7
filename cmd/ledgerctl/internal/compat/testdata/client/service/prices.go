package main

import (
	"fmt"

	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store"
)

// .ci/compat leaves this file out for the releases before 1c7f03e6, whose API lacks what it uses.
func init() {
	additions["1c7f03e6"] = func(db *store.Store) { findByPrice(ensure(db, "go-prices")) }
}

func findByPrice(orders store.Typed[order]) {
	must(orders.Append(ctx, append(batch(0), batch(1)...)))
	s := orders.Stream()
	where := must(s.Fill(ctx, "px == ? and account in (?)", query.Scaled{Steps: 10_25, Scale: 2}, "A1"))
	args := report.Args{"select": "count(distinct account), sum(qty)", "where": where}
	fmt.Println("at a scaled price", must(s.Query(ctx, "query", args)).Rows)
}
