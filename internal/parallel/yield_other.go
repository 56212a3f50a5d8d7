//go:build !linux || portable

package parallel

func yieldThread() {}
