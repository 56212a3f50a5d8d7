// Package java has no Go code but this test. Trades.java was written from docs/wire.md, so it tests that page.
package java

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

// earlier is how many records the stream starts with. They exceed the 1 MiB that a tail gets without a grant.
const earlier = 40_000

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func listen(t *testing.T) (l net.Listener, port string) {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { _ = l.Close() })
	_, port, err = net.SplitHostPort(l.Addr().String())
	check(t, err)
	return l, port
}

// serve serves the stream trades with prices of that scale, and returns the port.
func serve(t *testing.T, scale uint8) string {
	t.Helper()
	s, err := schema.New(schema.Nanosecond,
		schema.Field{Name: "px", Kind: schema.I64, Scale: scale}, schema.Field{Name: "qty", Kind: schema.U32})
	check(t, err)
	root := t.TempDir()
	st, err := stream.Create(filepath.Join(root, "trades"), stream.Options{Schema: s})
	check(t, err)
	for range 10 {
		_, _, err = st.Append(make([]byte, earlier/10*32))
		check(t, err)
	}
	check(t, st.Close())
	registry, err := server.OpenRegistry(root, server.RegistryOptions{})
	check(t, err)
	w := server.New(registry, server.Options{Access: server.TokenAccess("secret")})
	l, port := listen(t)
	served := make(chan error, 1)
	go func() { served <- w.Serve(l) }()
	t.Cleanup(func() {
		_ = w.Shutdown(t.Context()) // which has ended, so connections are closed at once
		<-served
		check(t, registry.Close())
	})
	return port
}

// loseAcknowledgement forwards one connection to a port, and closes it in place of the frame Appended.
func loseAcknowledgement(t *testing.T, target string) string {
	t.Helper()
	far, err := new(net.Dialer).DialContext(t.Context(), "tcp", "127.0.0.1:"+target)
	check(t, err)
	l, port := listen(t)
	go func() {
		defer far.Close()
		near, err := l.Accept()
		if err != nil {
			return
		}
		defer near.Close()
		go func() { _, _ = io.Copy(far, near) }()
		const appended = 6
		for header := make([]byte, 16); ; {
			if _, err := io.ReadFull(far, header); err != nil || header[4] == appended {
				return
			}
			_, _ = near.Write(header) // the client reports a failure
			_, _ = io.CopyN(near, far, int64(binary.LittleEndian.Uint32(header)))
		}
	}()
	return port
}

// A program is the directory of the compiled example.
type program string

func compile(t *testing.T) program {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "javac", "-version").CombinedOutput()
	m := regexp.MustCompile(`javac (\d+)`).FindSubmatch(out)
	if err != nil || m == nil {
		t.Skip("there is no javac")
	}
	if version, _ := strconv.Atoi(string(m[1])); version < 17 {
		t.Skip("javac is older than 17")
	}
	// Reading the file makes a change to it invalidate Go's test cache.
	_, err = os.ReadFile("Trades.java")
	check(t, err)
	dir := t.TempDir()
	javac := exec.CommandContext(t.Context(), "javac", "-Xlint:all", "-Werror", "-d", dir, "Trades.java")
	if out, err := javac.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return program(dir)
}

func (p program) command(t *testing.T, port, args string) *exec.Cmd {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, "java", append([]string{"-cp", string(p), "Trades", port}, strings.Fields(args)...)...)
	cmd.Env = append(os.Environ(), "LEDGER_TOKEN=secret")
	return cmd
}

func (p program) expect(t *testing.T, port, args string, succeeds bool, want string) {
	t.Helper()
	out, err := p.command(t, port, args).CombinedOutput()
	if (err == nil) != succeeds || !strings.Contains(string(out), want) {
		t.Errorf("%s: %v, want %q in\n%s", args, err, want, out)
	}
}

func TestTrades(t *testing.T) {
	longtest.Slow(t)
	p, port := compile(t), serve(t, 2)
	tail := p.command(t, port, "tail 0")
	out, err := tail.StdoutPipe()
	check(t, err)
	check(t, tail.Start())
	t.Cleanup(func() { _ = tail.Wait() }) // the end of the test's context stops it
	lines := bufio.NewScanner(out)
	expectRecord := func(seq int, want string) {
		t.Helper()
		if !lines.Scan() || lines.Text() != fmt.Sprintf("%d,%s", seq, want) {
			t.Fatalf("the tail printed %q, want record %d: %s", lines.Text(), seq, want)
		}
	}
	for seq := range earlier {
		expectRecord(seq, "1970-01-01T00:00:00Z,0.00,0")
	}

	trades := []string{
		"2026-10-12T09:30:00.123456789Z,187.25,4294967295", "2026-10-12T09:30:01Z,-0.01,5",
		"2026-10-12T09:30:02Z,187.30,7", "2026-10-12T09:30:03Z,187.35,9",
	}
	first, second := "append 1 "+trades[0]+" "+trades[1], "append 2 "+trades[2]
	p.expect(t, port, first, true, "stored: 2 records from seq 40000")
	p.expect(t, port, first, true, "already stored: 2 records from seq 40000")
	p.expect(t, loseAcknowledgement(t, port), second, false, "Exception")
	p.expect(t, port, second, true, "already stored: 1 records from seq 40002")
	p.expect(t, port, "append 2 "+trades[3], false, "error 45")
	p.expect(t, port, "append 3 2026-10-12T09:30:03Z,187.351,9", false, "ArithmeticException")
	p.expect(t, port, "append 3 "+trades[3], true, "stored: 1 records from seq 40003")
	for i, trade := range trades { // each once, and nothing between them
		expectRecord(earlier+i, trade)
	}

	p.expect(t, serve(t, 4), first, false, "another schema")
}
