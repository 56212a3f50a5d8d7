//go:build !linux || portable

package budget

func useHugePages([]byte) {}

func populatePages([]byte) {}

func dropPages([]byte) {}
