// Package arrowparquet reads and writes Parquet with Arrow's library, which shares no code with Ledger's reader and
// writer. Tests use it as a second opinion.
//
// That library imports about a hundred packages that nothing else needs, gRPC among them. So only the build tag
// pqarrow compiles it, and `make test-all` sets that tag. Without the tag, the functions here skip the test.
// Call them in a subtest if the rest of the test needs no Parquet.
package arrowparquet
