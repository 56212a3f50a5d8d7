//go:build unix

package server

import (
	"io"
	"math"
	"net"
	"runtime"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/longtest"
)

// idleConnections is what a server takes by default.
const idleConnections = 10_000

// TestIdleConnections: thousands of connections may lie idle, and the server still takes new
// ones and answers them. Both ends are files of this process, whose limit may be lower.
func TestIdleConnections(t *testing.T) {
	var files syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files); err != nil {
		t.Fatal(err)
	}
	most := int(min(uint64(files.Cur), math.MaxInt32))
	wanted := longtest.Short(500, idleConnections)
	n := min(wanted, (most-200)/2)
	if n < wanted {
		t.Logf("%d connections in place of %d: this process may have %d files", n, wanted, most)
	}
	s, address := serve(t, newRoot(t, "a"), Options{Access: TokenAccess("secret"),
		Limits: Limits{ConnectionsPrincipal: idleConnections}})
	before := memory()
	var all errgroup.Group
	all.SetLimit(64) // a round trip each would take long on a busy machine
	for range n - 1 {
		all.Go(func() error {
			c, err := net.Dial("tcp", address)
			if err != nil {
				return err
			}
			t.Cleanup(func() { _ = c.Close() })
			_ = c.SetDeadline(time.Now().Add(patience))
			if _, err = c.Write(protocol.Append(nil, 0, &protocol.Hello{Least: 2, Greatest: 2, Token: "secret"})); err == nil {
				_, err = io.ReadFull(c, make([]byte, protocol.HeaderSize+32)) // Welcome
			}
			return err
		})
	}
	if err := all.Wait(); err != nil {
		t.Fatal(err)
	}
	t.Logf("%d connections: %d bytes of memory each, both ends together", n, (memory()-before)/uint64(n))
	c := dialRaw(t, address)
	if err := c.hello("secret"); err != nil {
		t.Fatal(err)
	}
	o := c.open(&protocol.Open{Name: "a"})
	if err := c.want(c.ask(&protocol.AppendRecords{Handle: 1, Want: protocol.AnySeq, Count: 1,
		Rows: make([]byte, o.Width)}), &protocol.Appended{}); err != nil {
		t.Error(err)
	}
	if got := s.Connections(); got != n {
		t.Errorf("%d connections, want %d", got, n)
	}
}

// memory returns how many bytes are in use, stacks included.
func memory() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc + m.StackInuse
}
