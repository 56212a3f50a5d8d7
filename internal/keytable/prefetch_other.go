//go:build !amd64 || purego

package keytable

func prefetch(*uint64) {}
