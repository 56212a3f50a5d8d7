//go:build unix

package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
)

// TestMain lets the test's own binary be the desk's programs, so that they can be killed.
func TestMain(m *testing.M) {
	if os.Getenv("DESK_PROGRAM") != "" {
		main()
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// TestSoak runs the desk for a few seconds, with kills.
func TestSoak(t *testing.T) {
	var out strings.Builder
	duration := longtest.Short(500*time.Millisecond, 4*time.Second)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute) // programs wait for each other without a limit
	defer cancel()
	err := soak(ctx, &out, filepath.Join(t.TempDir(), "desk"), duration)
	t.Log(out.String())
	if err != nil {
		t.Fatal(err)
	}
}
