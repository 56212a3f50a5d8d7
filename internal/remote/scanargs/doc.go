// Package scanargs turns the text arguments of ledgerctl, HTTP and C into a store.ScanRequest, so that an option has
// one name and one meaning in all of them. Parse sets a field for every entry of Params: none is ignored.
package scanargs
