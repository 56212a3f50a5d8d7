//go:build !portable

package server

import (
	"crypto/tls"
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// hasHungUp reports whether the peer has closed a connection, even if some of what it has sent is still unread.
func hasHungUp(c net.Conn) (closed bool) {
	if secured, ok := c.(*tls.Conn); ok {
		c = secured.NetConn()
	}
	socket, ok := c.(syscall.Conn)
	if !ok {
		return false
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return true
	}
	err = raw.Control(func(fd uintptr) {
		events := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}
		n, err := unix.Poll(events, 0)
		for err == unix.EINTR { //nolint:errorlint // a system call's own error
			n, err = unix.Poll(events, 0)
		}
		closed = n > 0
	})
	return closed || err != nil // the server has closed it
}
