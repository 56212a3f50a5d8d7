//go:build !amd64 || purego

package prefetch

// Line does nothing on this platform.
func Line(uintptr) {}
