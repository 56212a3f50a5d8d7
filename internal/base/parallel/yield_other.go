//go:build !linux || portable

package parallel

import "time"

func yieldThread() {}

func restThread(time.Duration) {}
