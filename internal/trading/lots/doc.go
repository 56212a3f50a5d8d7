// Package lots turns trades into positions, by FIFO or by average cost. It knows neither streams nor queries.
//
// A caller passes each party's side of a trade to Holdings.Add, calls Flush whenever IsFull holds, and ends with Flush
// and Finish. TotalsOf, LotsOf and FeesOf then describe each holding. With Rules.InTwoPasses, it passes the trades a
// second time before Finish.
//
// These invariants hold:
//
//   - The trades of one holding are booked in the order in which they were added.
//   - With FIFO all amounts are exact. With the average cost, and for fees, a partial close rounds half to even and
//     leaves the remainder with the rest. So the realised profit is exact whenever a position is flat.
//   - All memory is charged to the budget.
package lots
