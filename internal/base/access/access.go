// Package access restricts exported functions to this module. A package that has operations for
// the others exports functions that take a Key, usually only Internal. See docs/adr/0008.
package access

// Key is the argument of each Internal function. Other modules cannot import the type, and its
// unexported field keeps them from writing an equivalent struct literal.
type Key struct{ _ struct{} }
