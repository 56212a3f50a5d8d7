//go:build !linux

package fix

func preferHugePages[E any]([]E) {}
