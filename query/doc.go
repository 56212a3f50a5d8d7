// Package query asks questions of a stream's records: conditions on any field,
// aggregates, groups by fields and by intervals of time, candles, positions,
// volume at price, and the records themselves, in either direction. It also has
// expressions, the as-of join, latest records by key and reconciliation.
//
//	where, err := query.ParseWhere(v.Schema(), "sym == 3 && px >= 64000.00")
//	res, err := query.From(v).Where(where).By("sym").Every(time.Minute).
//		Run(ctx, query.Count(), query.Sum("qty"), query.VWAP("px", "qty"))
//
// A query reads a snapshot: sealed segments and the active one, in both layouts,
// and as little of them as it can. Segments are skipped by their times, numbers
// and each column's smallest and largest value; sorted times are searched; only
// the columns that are needed are read, and checked when they are first read.
//
// Results are exact. Sums and products never wrap, and never pass through
// floating point; averages are kept as quotients and rounded when printed, once.
// A result is the same whatever the number of workers.
//
// A damaged or unreadable file is an error, never a wrong number: disk.ErrCorrupt
// or disk.ErrFault with the file's name.
//
// Most programs should use store.Query, which takes and returns strings, scans into structs, and runs where the data
// is. Use this package to build a query in Go over snapshots in the same process.
package query
