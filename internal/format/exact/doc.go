// Package exact has the arithmetic behind sums, notionals and profits, which never rounds.
//
// An Int has 192 bits in two's complement. That holds the sum of 2^63 products of two 64-bit values, so an addition
// needs no test for overflow. An Int has no scale: the caller knows its number of decimals. Only a division rounds, and
// then half to even.
package exact
