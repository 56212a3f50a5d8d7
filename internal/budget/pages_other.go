//go:build !linux || portable

package budget

func useHugePages([]byte) {}

func dropPages([]byte) {}
