package errno

import (
	"net"
	"os"
	"syscall"
	"testing"
)

func TestErrorsOfTheSystem(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, err = net.Listen("tcp", l.Addr().String())
	if !Is(err, syscall.EADDRINUSE) || Is(err, syscall.EPIPE) {
		t.Errorf("a second listener: %v", err)
	}

	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	r.Close()
	_, err = w.WriteString("x")
	if !Is(err, syscall.EPIPE) {
		t.Errorf("a pipe without a reader: %v", err)
	}
}
