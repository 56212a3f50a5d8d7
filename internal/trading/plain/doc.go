// Package plain finds the orders that are plain and closed, so that a list of open orders can leave out their records.
// It knows neither streams nor queries, and computes no order's state: package orders has those rules.
//
// A caller gives each record to a Pass, in the order of a replay, and gets the Number of the record's order. After
// Pass.Settle, Pass.IsKept tells the orders that need the real rules.
//
// An order is plain if each of its records is the expected next one, and no other order has had one of its IDs.
// states.go, reports.go and requests.go say what is expected in each form of stream. These invariants hold:
//
//   - In any doubt, the order is kept. That costs only time.
//   - Package orders calls an order that is not kept closed, and meets no error in its records.
//   - The rows of the kept orders do not depend on the records of the others.
//
// So a new rule in package orders that leaves an order open, or unknown, must make that order odd here.
// TestPassAgreesWithTheReplay in package query compares the two.
package plain
