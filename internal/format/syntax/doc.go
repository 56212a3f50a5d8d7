// Package syntax divides the text of a filter or an expression into tokens, and rewrites such a text. It knows no
// records and no meanings. The parser of package query builds on it, and resolves each name as it goes.
//
// These invariants hold:
//
//   - The tokens of a text end with one of the kind End, and each has its position in bytes.
//   - An error has the position of its cause, and matches ErrInvalid.
//   - A function that only rewrites a text leaves a malformed one for the parser to refuse.
package syntax
