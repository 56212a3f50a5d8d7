//go:build !purego

package prefetch

// Line starts to load the cache line of an address, and does not wait for it. Any address is harmless.
func Line(address uintptr)
