// Package growth has a benchmark that looks for quadratic time in trading queries and FIX imports. It runs ledgerctl
// on awkward inputs of two sizes, and reports the ratio of the CPU times. Ten times the input should take at most 15
// times as long:
//
//	LEDGERCTL=$PWD/bin/ledgerctl go test ./internal/testkit/growth -run '^$' -bench . -benchtime 1x
package growth
