// Package compat tests the promises of docs/upgrading.md.
//
// The TestFrozen tests open the stores in testdata/stores, which old commits wrote through
// testdata/freeze/freeze.sh. They need only Go.
//
// The TestRelease tests, behind the build tag compat, compare the programs of the working tree with those of the last
// release. `make compat` builds them.
package compat
