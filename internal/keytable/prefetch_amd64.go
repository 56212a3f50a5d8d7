//go:build !purego

package keytable

// prefetch starts to load a slot into the cache, and does not wait for it.
//
//go:noescape
func prefetch(slot *uint64)
