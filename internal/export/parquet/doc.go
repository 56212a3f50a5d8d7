// Package parquet writes a stream's records as Apache Parquet files, which DuckDB, Polars,
// Trino and pandas read where they are, on disk or in object storage. Spark has no timestamps in
// nanoseconds and needs Options.Portable.
//
//	w, err := parquet.NewWriter(out, v.Schema(), parquet.Options{})
//	...
//	for batch, err := range v.Range(v.First(), v.End()) {
//		...
//		if err := w.Write(batch.Segment(), nil); err != nil {
//			return err
//		}
//	}
//	return w.Close()
//
// A sealed file is written by itself in the same way: its Segment comes from File.Acquire.
//
// # Types
//
// seq is INT(64, unsigned), ts a TIMESTAMP in UTC of the stream's unit, and a field the
// integer of its kind. A field with a scale is a DECIMAL that holds every value of its
// kind. One whose numbers Options.Texts has texts for is a STRING. Columns are REQUIRED,
// but for those that Options.Nulls names. The stream's schema is in the file's metadata
// under MetadataKey.
//
// An ID field, a UUID too, is always an OPTIONAL STRING, and null where a record has no ID. Spark
// cannot read Parquet's UUID type, and Polars shows it as bytes.
//
// Options.Iceberg is for files of an Iceberg table, whose types have signs and whose times are
// microseconds: seq is INT64, a field of 8, 16 or 32 bits INT32, a U32 INT64, a U64 a
// DECIMAL(20, 0). Where the stream has nanoseconds, ts is rounded down, and ts_ns next to it has
// all of them; so it is with other times. Columns have field ids, from 1 on.
//
// # What a file has
//
// Row groups of 524,288 records, in the order in which they were written; Zstandard pages
// with a CRC; minimum, maximum and the count of nulls for each column of each row group,
// and for each page in the page index. Where seq is among the columns, the row groups are
// said to be sorted by it, as records always are. Each column is tried with and without a
// dictionary, and tried again when its size changes; the smaller encoding is used.
//
// The same calls with the same records and options make the same bytes, on every system:
// a file that is written again after a failure replaces the first one exactly.
//
// # Memory
//
// One row group is held: 4 MiB per column, and a few tens of megabytes to encode it, whatever
// the file's size. An ID column takes 8 MiB and its text.
package parquet
