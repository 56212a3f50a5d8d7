// Package restart tests that a restarted program reads exactly what precedes its first append.
package restart
