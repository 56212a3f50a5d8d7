// Package orders has the rules by which events make the states of orders. It knows neither streams nor queries.
//
// A caller numbers the IDs of its records in the Names of a Table, passes each record to Table.Apply as an Event, calls
// Table.Settle, and reads a Row for each order from Table.All. Rules say what the records are: requests or a venue's
// events (state.go), an engine's own decisions (decisions.go), whole states (reported.go), or FIX execution reports
// (executions.go). A new status or note belongs in this package alone.
//
// These invariants hold:
//
//   - Events come in the order in which they happened. If execution reports do not, Apply returns ErrUnordered.
//   - An order's row depends only on its own events, its book's Clear events and its session's days. So a table that is
//     given the events of some Candidates comes to the same rows for those.
//   - What the events do not decide is noted in the row, and never guessed: see rules.go.
//   - All memory is charged to the table's budget.
package orders
