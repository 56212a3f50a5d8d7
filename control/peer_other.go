//go:build !linux && !darwin && !freebsd

package control

import "net"

const supported = false

func trusted(*net.UnixConn, string) error { return ErrUnsupported }

func peerUser(*net.UnixConn) (int, error) { return -1, ErrUnsupported }

func giveTo(string, string) {}
