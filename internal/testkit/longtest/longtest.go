// Package longtest lets a test declare what it runs in each of the three tiers:
//
//	short  go test -short, make test            the quick tests, and samples of long tables
//	full   go test, make test-all               every test
//	long   LEDGER_LONG_TESTS=1, make test-long  more seeds and cases
//
// The assertions are the same in every tier. A test that declares nothing runs everywhere, also under the race
// detector and under emulation, so a new test cannot be left out by accident. Prefer fewer cases to a skip.
//
// Call these functions from a test, not from an initializer: flags are not parsed before then.
package longtest

import (
	"flag"
	"hash/crc32"
	"os"
	"testing"
)

const (
	longVariable     = "LEDGER_LONG_TESTS"
	emulatedVariable = "LEDGER_EMULATED" // set by .ci/qemu-arm64
)

// Enabled reports whether the long tier runs. The flag -short takes precedence.
func Enabled() bool { return !testing.Short() && os.Getenv(longVariable) != "" }

// Pick returns the value for the tier that runs.
func Pick[T any](short, full, long T) T {
	switch {
	case testing.Short():
		return short
	case Enabled():
		return long
	}
	return full
}

// Short is Pick for a test to which the long tier adds nothing.
func Short[T any](short, full T) T { return Pick(short, full, full) }

// Flag is Short for a number whose full value comes from the flag name. A flag that was given applies in every tier.
func Flag[T any](name string, short, value T) T {
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == name })
	if given {
		return value
	}
	return Short(short, value)
}

// Sample returns all cases, or in the short tier the first and every nth after it.
func Sample[T any](cases []T, n int) []T {
	if !testing.Short() {
		return cases
	}
	var sample []T
	for i := 0; i < len(cases); i += n {
		sample = append(sample, cases[i])
	}
	return sample
}

// OneIn is Slow for all but about one in n subtests of a long table. Their names decide, so each run has the same ones.
func OneIn(t testing.TB, n uint32) {
	t.Helper()
	if crc32.ChecksumIEEE([]byte(t.Name()))%n != 0 {
		Slow(t)
	}
}

// Only skips the test outside the long tier.
func Only(t testing.TB) {
	t.Helper()
	if !Enabled() {
		t.Skip("tier: make test-long runs it")
	}
}

// Slow leaves a test that has no smaller form out of the short tier. The race detector, which CI uses with -short,
// still runs it.
func Slow(t testing.TB) {
	t.Helper()
	if !RaceDetector {
		SlowSequential(t)
	}
}

// SlowSequential is Slow for a test in which the race detector has nothing to find: it does one thing at a time,
// or its work is done by other programs, such as a compiler.
func SlowSequential(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("tier: make test-all runs it")
	}
}

// MoreCases leaves a subtest out of the short tier, also under the race detector, because other cases of the same
// test run there.
func MoreCases(t testing.TB) {
	t.Helper()
	SlowSequential(t)
}

// Sequential keeps a sequential test in the short tier, except under the race detector.
func Sequential(t testing.TB) {
	t.Helper()
	if RaceDetector && testing.Short() {
		t.Skip("tier: sequential, so only make race runs it under the race detector")
	}
}

// NotEmulated skips the test under qemu-user, in every tier.
func NotEmulated(t testing.TB, reason string) {
	t.Helper()
	if os.Getenv(emulatedVariable) != "" {
		t.Skip("not under emulation: " + reason)
	}
}

// TruncatesMapping is the reason of tests that read the mapping of a truncated file.
const TruncatesMapping = "qemu-user reports SIGBUS at address 0, which Go takes for a nil pointer"
