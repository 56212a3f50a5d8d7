//go:build unix

package sockets

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/base/disk"
)

// The tests close standard input, which they do not need. The tests of libledger close all three descriptors.
func closeInput(t *testing.T) { check(t, syscall.Close(0)) }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func logToInput(t *testing.T) {
	t.Helper()
	_, err := syscall.Write(0, []byte("a log line"))
	check(t, err)
}

func TestFilesAvoidStandardDescriptors(t *testing.T) {
	for name, open := range map[string]func(string) (io.Closer, error){
		"closed before": func(path string) (io.Closer, error) {
			closeInput(t)
			return disk.OS().OpenRW(path)
		},
		"closed meanwhile": func(path string) (io.Closer, error) {
			return descriptors.Open(func() (*os.File, error) {
				closeInput(t)
				return os.OpenFile(path, os.O_RDWR, 0)
			})
		},
	} {
		path := filepath.Join(t.TempDir(), "journal")
		check(t, os.WriteFile(path, []byte("orders"), 0o600))
		f, err := open(path)
		check(t, err)
		logToInput(t)
		check(t, f.Close())
		if got, err := os.ReadFile(path); string(got) != "orders" {
			t.Errorf("%s: the file has %q, %v", name, got, err)
		}
	}
}

func TestAcceptedSocketIsMoved(t *testing.T) {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	check(t, err)
	defer l.Close()
	peer, err := new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String())
	check(t, err)
	defer peer.Close()
	c, err := Open(func() (net.Conn, error) {
		closeInput(t)
		return l.Accept()
	})
	check(t, err)
	logToInput(t)
	_, err = io.WriteString(c, "orders")
	check(t, err)
	check(t, c.Close())
	if got, err := io.ReadAll(peer); string(got) != "orders" {
		t.Errorf("the peer has got %q, %v", got, err)
	}
}
