// Package ports finds loopback addresses for servers that take no listener.
package ports

import (
	"net"
	"testing"
)

// Reserve returns an address for a server that starts later. A closed connection leaves the port in TIME_WAIT, so the
// kernel does not give it to another test meanwhile.
func Reserve(t testing.TB) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	address := listener.Addr().String()
	dialed, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer dialed.Close()
	accepted, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	if err := accepted.Close(); err != nil {
		t.Fatal(err)
	}
	return address
}
