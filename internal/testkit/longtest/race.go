//go:build race

package longtest

// RaceDetector reports whether the program was built with -race.
const RaceDetector = true
