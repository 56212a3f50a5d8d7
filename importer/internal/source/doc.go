// Package source makes records of the rows of files: CSV, JSON lines, workbooks, Parquet, Arrow, DBN, ITCH and FIX,
// plain or compressed. A Preset says which column goes into which field and how, and Settings change one by flags.
//
// OpenAll finds the Files that paths name, and Open returns the Reader of one. Each value is exact or refused: a digit
// too many, a value too large for its field, an exponent in a number, a row of another shape.
//
// The package knows a schema and a dictionary, but no stream. A file may be read several times, and gives the same
// records each time. Package importer decides which of them to append, and does so exactly once.
package source
