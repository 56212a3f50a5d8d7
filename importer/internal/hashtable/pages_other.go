//go:build !linux

package hashtable

func preferHugePages[E any]([]E) {}
