// Package conformance tests that every operation gives the same result at every location.
//
// Each subtest of TestConformance, named SITE/DATA/FRONTEND/OPERATION, is one cell. Its result
// equals that of a slice model, or it is refused with the reason in the refusal list. Only the
// sites of selected cells are started:
//
//	LEDGER_LONG_TESTS=1 go test -run 'TestConformance/^server-set$/tiered/cli/dump'
//
// DATA ends with "-ids" if the stream also has a uuid and a charN field.
//
// To cover a new feature, add a row to reads, queries or changes. TestPythonCoverage fails until
// the row has a Python action or a reason to have none.
package conformance
