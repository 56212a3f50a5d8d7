//go:build !linux

package budget

func useHugePages([]byte) {}

func dropPages([]byte) {}
