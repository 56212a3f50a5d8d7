//go:build !purego

package kernel

import (
	"os"
	"strings"
	"testing"
)

// TestNEONIsUsed: every arm64 machine has NEON. If it were off, the other tests would compare plain Go with itself.
func TestNEONIsUsed(t *testing.T) {
	if strings.Contains(os.Getenv("GODEBUG"), "cpu.") {
		t.Skip("GODEBUG chooses the processor's features")
	}
	if fast(64) != 64 {
		t.Error("the kernels are off")
	}
}
