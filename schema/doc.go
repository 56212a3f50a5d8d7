// Package schema defines the record of a stream: its fields, their offsets, and how values are read and written.
//
//	s, err := schema.New(schema.Nanosecond,
//		schema.Field{Name: "px", Kind: schema.I64, Scale: 2},
//		schema.Field{Name: "qty", Kind: schema.I32})
//
// A record has a sequence number (u64 at byte 0), a time (i64 at byte 8) and up to 16 little-endian integer fields.
// The fields follow in the declared order, each aligned to its own width, as in a Go or C struct. Zeros pad the record
// to a multiple of 8 bytes. A field with a scale holds a decimal: 6412350 with scale 2 is 64123.50.
//
// A field may also be an ID: a UUID, or text of up to 64 bytes. An ID is stored as adjacent U64 words, so that the
// engine sees only integers.
//
// A [Schema] is immutable, and safe for concurrent use. This package opens no file.
//
// # The names that matter
//
//   - [New] builds a [Schema] from the [Unit] of its times and a list of fields.
//   - A [Field] has a name, a [Kind] and a scale. [ParseField] reads the form "px:i64:2".
//   - A [Member] is a field as it was declared, so an ID is one member.
//   - [Seq], [Time] and [PutTime] access the first two values of an encoded record.
//   - [ParseDecimal] and [FormatDecimal] convert between text and scaled integers, exactly.
//   - A [Change] adds, widens, renames or retires fields, and a [History] holds the resulting versions.
//
// # Plumbing
//
// The engine converts records between versions with [Mapping] and [Source], and assigns sequence numbers with
// [PutSeq]. Programs need not use them.
package schema
