// Package months runs a month of generated trading on two stores. One drops old records, is killed, and is restored
// from backups. Its positions, open orders and books must be those of the other, which keeps all records. The first
// store is in a directory or in a cluster, with or without a bucket.
package months
