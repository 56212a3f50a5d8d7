// Package marketdata finds the real market data that some tests read. The venues'
// files aren't ours to publish, so they aren't part of the repository: they are in
// the directory that the environment variable LEDGER_DATA names, or else in
// ../shared/data next to the checkout. Without them such a test skips, and says which
// file it missed.
package marketdata

import (
	"os"
	"path/filepath"
	"testing"
)

// Dir returns the directory with the files, and skips the test if there is none.
func Dir(t testing.TB) string {
	t.Helper()
	dir := os.Getenv("LEDGER_DATA")
	if dir == "" {
		dir = filepath.Join(root(t), "..", "shared", "data")
	}
	if _, err := os.Stat(dir); err != nil {
		t.Skipf("no market data (LEDGER_DATA names its directory): %v", err)
	}
	return dir
}

// File returns the path of the named file, and skips the test if it isn't there.
func File(t testing.TB, name string) string {
	t.Helper()
	path := filepath.Join(Dir(t), name)
	if _, err := os.Stat(path); err != nil {
		t.Skipf("no market data (LEDGER_DATA names its directory): %v", err)
	}
	return path
}

// root is the checkout's top: the nearest directory above the test's own that holds
// both the module and its license, as the modules within have none.
func root(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for at := dir; ; at = filepath.Dir(at) {
		if _, err := os.Stat(filepath.Join(at, "LICENSE")); err == nil {
			return at
		}
		if at == filepath.Dir(at) {
			t.Fatalf("%s isn't within a checkout", dir)
		}
	}
}
