// Package months runs a month of generated trading on two stores. One drops old records, is killed, and is restored
// from backups. Its positions, open orders and books must be those of the other, which keeps all records.
package months
