//go:build !purego

package segment

import (
	"testing"

	"golang.org/x/sys/cpu"
)

func TestChecksumWithoutAVX512(t *testing.T) {
	defer func(could bool) { canFold = could }(canFold)
	canFold = cpu.X86.HasAVX2 && cpu.X86.HasVPCLMULQDQ
	TestChecksumMatchesStandardLibrary(t)
}
