//go:build !purego

package kernel

import (
	"testing"

	"golang.org/x/sys/cpu"
)

func TestCopyTwiceWithoutAVX512(t *testing.T) {
	defer func(had bool) { cpu.X86.HasAVX512VPCLMULQDQ = had }(cpu.X86.HasAVX512VPCLMULQDQ)
	cpu.X86.HasAVX512VPCLMULQDQ = false
	TestCopyTwice(t)
}
