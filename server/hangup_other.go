//go:build !linux || portable

package server

import "net"

// hasHungUp cannot tell on this system, so appends count as received only once the server has read them.
func hasHungUp(net.Conn) bool { return false }
