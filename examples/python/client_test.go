// Package python has no Go code but this test: ledger.py is a client in another language,
// written from docs/spec/wire.md alone. It must do what the Go client does.
package python

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

// serve serves a new stream, orders, with a field of each size, and returns its address.
func serve(t *testing.T) (dir, address string) {
	t.Helper()
	s, err := schema.New(schema.Nanosecond,
		schema.Field{Name: "a", Kind: schema.U8}, schema.Field{Name: "b", Kind: schema.I64},
		schema.Field{Name: "c", Kind: schema.I16}, schema.Field{Name: "d", Kind: schema.U32},
		schema.Field{Name: "e", Kind: schema.I8})
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	dir = filepath.Join(root, "orders")
	st, err := stream.Create(dir, stream.Options{Schema: s, Capacity: 4096, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	if err := st.Close(); err != nil {
		t.Fatal(err)
	}
	r, err := server.OpenRegistry(root, server.RegistryOptions{})
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	w := server.New(r, server.Options{
		Access: server.TokenAccess("secret"), Limits: server.Limits{HandshakeTimeout: time.Minute,
			DeadTimeout: time.Minute},
	})
	served := make(chan error, 1)
	go func() { served <- w.Serve(l) }()
	t.Cleanup(func() {
		now, cancel := context.WithCancel(context.Background())
		cancel()
		_ = w.Shutdown(now)
		<-served
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	})
	return dir, l.Addr().String()
}

// cut is a proxy that cuts each connection after some bytes, later ones after more.
func cut(t *testing.T, target string) (address string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	all.Go(func() {
		for carried := int64(700); ; carried += 1900 {
			c, err := l.Accept()
			if err != nil {
				return
			}
			s, err := net.Dial("tcp", target)
			if err != nil {
				_ = c.Close()
				continue
			}
			for _, way := range [][2]net.Conn{{c, s}, {s, c}} {
				all.Go(func() {
					_, _ = io.CopyN(way[0], way[1], carried)
					_ = c.Close()
					_ = s.Close()
				})
			}
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		all.Wait()
	})
	return l.Addr().String()
}

func TestPythonClient(t *testing.T) {
	longtest.Slow(t)
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("python3 is not installed: the second client was not tried")
	}
	dir, address := serve(t)
	run := func(address, in string, args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), python,
			append([]string{"ledger.py", address, "orders"}, args...)...)
		cmd.Env = append(os.Environ(), "LEDGER_TOKEN=secret", "PYTHONDONTWRITEBYTECODE=1")
		cmd.Stdin = strings.NewReader(in)
		var errs bytes.Buffer
		cmd.Stderr = &errs
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%q: %v: %s", args, err, &errs)
		}
		return strings.ReplaceAll(string(out), "\r\n", "\n")
	}
	const count = 600
	var in, want strings.Builder
	want.WriteString("seq,ts,a,b,c,d,e\n")
	for i := range count {
		line := fmt.Sprintf("%d,%d,%d,%d,%d,%d\n", 1000-i, i%256, int64(-i)*1e9, i-300, int64(i)*7e6, i%100-50)
		in.WriteString(line)
		fmt.Fprintf(&want, "%d,%s", i, line)
	}
	run(cut(t, address), in.String(), "append")
	if got := run(address, "", "dump"); got != want.String() {
		t.Errorf("dump printed %d bytes, want %d:\n%.400s", len(got), want.Len(), got)
	}
	if got := run(cut(t, address), "", "dump", "1", "599"); strings.Count(got, "\n") != 599 {
		t.Errorf("dump through cuts printed %d lines, want 599", strings.Count(got, "\n"))
	}
	r, err := stream.OpenReader(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	n, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	rec, err := n.Get(nil, 599)
	if err != nil || n.End() != count || n.Schema().Int(rec, 1) != -599e9 ||
		n.Schema().Uint(rec, 3) != 599*7e6 {
		t.Errorf("the engine has %d records, the last %x, %v", n.End(), rec, err)
	}
}
