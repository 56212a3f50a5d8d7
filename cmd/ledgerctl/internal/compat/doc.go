// Package compat tests the promises of docs/upgrading.md.
//
// The TestFrozen tests open the stores in testdata/stores, which old commits wrote through
// testdata/freeze/freeze.sh. They need only Go.
//
// The TestRelease tests, behind the build tag compat, compare ledgerctl with the last
// release. `make compat` builds both programs and runs them. It also runs the tests of clients and
// servers, and the TestA7945b9 tests, with that earlier release.
package compat
