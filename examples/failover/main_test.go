package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/internal/base/raftfiles"
)

// TestMain lets the test's own binary play the machines.
func TestMain(m *testing.M) {
	raftfiles.UseSmall()
	if slices.Contains(os.Args, "--listen") {
		main()
		return
	}
	os.Exit(m.Run())
}

// TestShow: two deaths of the machine that leads change nothing of the day.
func TestShow(t *testing.T) {
	if err := show(t.Context(), filepath.Join(t.TempDir(), "day"), day{orders: 12_000, seed: 3}); err != nil {
		t.Fatal(err)
	}
}
