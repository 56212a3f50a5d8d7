// Package compat tests the promises of docs/upgrading.md.
//
// The TestFrozen tests open the stores in testdata/stores, which old commits wrote through
// testdata/freeze/freeze.sh. They need only Go.
//
// The TestRelease tests, behind the build tag compat, compare the programs and clients of the working tree with those
// of a release. `make compat` builds them, and runs the tests once for each release. The first line of a test declares
// the releases to which it applies: since, between or lastReleaseOnly.
package compat
