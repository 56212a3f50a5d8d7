// Package segment writes and reads the sealed files of a stream, and gives access to their columns without a copy.
//
//	qty, err := segment.ColumnOf[int32](batch.Segment(), "qty") // batch comes from a scan of a stream
//	for i := range qty.Len() {
//		volume += int64(qty.At(i))
//	}
//
// A file is written once, and never changed. In the default layout it has three parts:
//
//	header   64 bytes: first sequence number, count, smallest and largest time, the footer's CRC, the header's CRC
//	columns  the time, and then each field, aligned to 64 bytes
//	footer   each column's minimum, maximum and CRC
//
// Opening a file reads only the header, which is enough to skip the file in a scan of other times. The file is mmapped
// at first use. No unchecked data leaves the package: the footer's CRC is checked first, and a column's CRC when the
// column is first read. A column's check holds for at most a minute. docs/spec/format.md specifies every byte.
//
// # The names that matter
//
//   - A [Segment] is a run of records, in a file or in memory. [Segment.Rows] copies them.
//   - [ColumnOf] returns one field as a [Column]. [Column.At] reads a value, and [Column.Slice] all values at once.
//   - [Layout] chooses rows, columns or packed columns for a stream's files.
//   - [Open] and [OpenSelf] return a [File], and [File.Acquire] maps it. Scans of a stream do both for you.
//   - [Header] and [Footer] are the decoded metadata.
//   - [Writer] writes a file, and [FromRows] presents rows in memory as a Segment.
//   - [ErrCorrupt] reports a failed checksum.
//
// # Lifetime
//
// The bytes of a mapped file are valid until its File is released. After that, reading a Segment returns [ErrStale],
// and [Column.Slice] and [Values.Slice] panic with that error. [Column.At] makes this check only in builds with -race
// or -tags invariants. A slice that the caller has kept cannot be checked.
//
// # Plumbing
//
// Programs need not use these names, which are exported for Ledger's other packages: [Internal], [Geometry], [Locate],
// [Size], [Name], [ParseName], [OpenLegacy], [OpenIn], [OpenListed], [Distrust] and [Maps].
package segment
