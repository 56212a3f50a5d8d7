// Package journaltest prepares the journals of a closed stream for tests.
package journaltest

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/format/journal"
)

// RemoveBelow removes the journals that start below a sequence number, whose records must be sealed. Whether
// a stream has reused such a journal depends on timing. If it has not, a lost segment is rebuilt from it.
func RemoveBelow(t testing.TB, dir string, seq uint64) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "journal.*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		if err := removeIfBelow(path, seq); err != nil {
			t.Fatal(err)
		}
	}
}

func removeIfBelow(path string, seq uint64) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	h, ok, err := journal.DecodeHeaders(content)
	if err != nil || !ok || h.First >= seq {
		return err
	}
	return os.Remove(path)
}
