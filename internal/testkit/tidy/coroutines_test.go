package tidy

import (
	"bytes"
	"strings"
	"testing"
)

// TestNoCoroutines: the runtime ends a program that locks its thread while Ledger has a coroutine of iter.Pull2.
func TestNoCoroutines(t *testing.T) {
	sources(t, func(path string, content []byte) {
		if !strings.HasSuffix(path, "_test.go") && bytes.Contains(content, []byte("iter.Pull2(")) {
			t.Errorf("%s: use parallel.Pull in place of iter.Pull2", path)
		}
	})
}
