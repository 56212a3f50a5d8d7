// Package idtable is a hash table from a 64-bit ID to an amount and a value, for the inner loop of an order book.
//
// A slot whose amount is 0 is empty, so an order that is used up needs no deletion. Set never allocates: the caller
// makes room first with Reserve, which charges a budget.
package idtable
