// Package ports finds loopback addresses for servers that take no listener.
package ports

import (
	"net"
	"testing"
)

// Reserve is Find for a test.
func Reserve(t testing.TB) string {
	t.Helper()
	address, err := Find()
	if err != nil {
		t.Fatal(err)
	}
	return address
}

// Find returns an address for a server that starts later. A closed connection leaves the port in TIME_WAIT, so the
// kernel does not give it to another test meanwhile.
func Find() (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	defer listener.Close()
	address := listener.Addr().String()
	dialed, err := net.Dial("tcp", address)
	if err != nil {
		return "", err
	}
	defer dialed.Close()
	accepted, err := listener.Accept()
	if err != nil {
		return "", err
	}
	return address, accepted.Close()
}
