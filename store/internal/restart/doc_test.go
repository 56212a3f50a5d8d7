// Package restart tests that a restarted program reads exactly what precedes its first append, and that
// whoever remembers a position is told of lost records.
package restart
