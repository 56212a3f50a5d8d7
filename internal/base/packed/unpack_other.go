//go:build !(amd64 || arm64) || purego

package packed

// fast chooses assembly, of which there is none here.
var fast = false

func unpackFast(_, _ []byte, _ uint64, _, _ int) bool { return false }
