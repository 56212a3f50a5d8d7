//go:build unix

package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// A program that can look methods up by a variable name, as templates do, keeps all exported methods of all types.
func TestLinkerDropsUnusedMethods(t *testing.T) {
	longtest.SlowSequential(t)
	program := filepath.Join(t.TempDir(), "ledgerctl")
	goBuild(t, program, ".")
	content, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	// Even a stripped program has the names of its functions.
	const used, unused = "cobra.(*Command).ExecuteC", "cobra.(*Command).ResetCommands"
	if !bytes.Contains(content, []byte(used)) || bytes.Contains(content, []byte(unused)) {
		t.Errorf("want %s and not %s; go build -ldflags=-dumpdep marks the cause with ReflectMethod", used, unused)
	}
}
