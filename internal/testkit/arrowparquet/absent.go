//go:build !pqarrow

package arrowparquet

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
)

// Available reports whether this build has the library.
const Available = false

const reason = "tier: make test-all runs it, with the build tag pqarrow"

// Read skips the test.
func Read(t testing.TB, _ []byte) arrow.Table {
	t.Helper()
	t.Skip(reason)
	return nil
}

// Write skips the test.
func Write(t testing.TB, _ arrow.RecordBatch) []byte {
	t.Helper()
	t.Skip(reason)
	return nil
}

// Variants skips the test.
func Variants(t testing.TB, _ arrow.RecordBatch) [][]byte {
	t.Helper()
	t.Skip(reason)
	return nil
}
