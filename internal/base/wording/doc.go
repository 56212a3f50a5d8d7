// Package wording adapts a message to its reader. Its results are only shown: code decides by errors.Is and by the
// fields of an error.
//
// The source of a message writes a parameter as its flag, as in "--since". That is also the text that ledgerctl prints,
// and that clients of every release expect on the wire. Parts divides a message into text and parameters, so that each
// front end can name those in its own way.
package wording
