// Package book keeps the resting orders of one instrument. It knows neither streams nor queries.
//
// A caller fills in the Record that Book.Next returns, and calls Flush before it reads levels with Depth. The records
// are a venue's events, which report their own trades, or with Rules.Match requests, which trade by price and time.
//
// These invariants hold:
//
//   - Records apply in the order of Next. They wait until Flush, so that many apply while the book is in the cache.
//   - A book of events has the orders that package orders lists as open, unless Unknown or Unclear is above 0.
//   - A book of requests is never crossed.
//   - Only the table of orders is the book's state. Queues and levels can be rebuilt, so Clone omits them.
//   - All memory is charged to the budget.
package book
