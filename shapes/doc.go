// Package shapes has ready-made records for market data and orders: their schemas, Go structs with the same memory
// layout, and the meaning of their codes.
//
//	s, err := stream.Create("data/fills", stream.Options{Schema: shapes.FillSchema()})
//	fills, err := stream.Bind[shapes.Fill](s)
//
// There are six shapes:
//
//	name       struct      bytes  what one record is
//	fill       Fill           40  two orders matched, in 32-bit numbers
//	order      Order          40  a request to a matching engine, in 32-bit numbers
//	trade      Trade          96  a trade of a real venue
//	mbo        OrderEvent     96  a market-by-order message of a real venue
//	quote      Quote          88  best bid and offer, or one level of a book
//	execution  Execution     256  an event or a fill of our own order, with text IDs
//
// The structs declare their padding, so that they have the same size on 32-bit machines. On a little-endian machine, a
// struct's memory is the encoded record. The returned schemas are shared and immutable, and all functions are safe for
// concurrent use.
//
// # The names that matter
//
//   - [Fill] and [Order] are the records of a matching engine, with [FillSchema] and [OrderSchema].
//   - [Trade], [Quote] and [OrderEvent] are market data, and [Execution] is a broker's report.
//   - [Side] and [Kind] are the codes in those records.
//   - [ByName] returns a schema by the name in the table.
//   - [Scaled] returns a shape with other decimals for prices and quantities. A field has one scale, so symbols that
//     share a stream need the scale of the finest tick among them.
//
// # Plumbing
//
// Importers and queries translate words into codes with [CodeOf], [ParseCode] and [NamesOf].
package shapes
