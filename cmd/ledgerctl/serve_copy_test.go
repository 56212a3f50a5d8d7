//go:build unix

package main

import (
	"bytes"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// makeMarket makes a stream of orders and one of fills, whose records 0 to 3 are gone.
func makeMarket(t *testing.T, root string) (orders, fills string) {
	t.Helper()
	orders, fills = filepath.Join(root, "orders"), filepath.Join(root, "fills")
	const sides = "--values=side:{0=buy,1=sell}"
	run(t, "create", orders, "--field", "order:u64", "--field", "kind:u8", "--field", "side:u8",
		"--field", "px:i64:2", "--field", "qty:i32", "--field", "sym:u32", sides, "-q")
	run(t, "create", fills, "--field", "sym:u32", "--field", "px:i64:2", "--field", "qty:i32", "--field", "side:u8",
		"--field", "taker_acct:u32", "--field", "taker_order:u64", "--field", "maker_order:u64", "--capacity", "4",
		sides, "-q")
	for _, s := range []struct{ dir, head, row string }{
		{orders, "ts,order,kind,side,px,qty,sym\n", "N,N,0,S,1M.50,3,1\n"},
		{fills, "ts,sym,px,qty,side,taker_acct,taker_order,maker_order\n", "N,btc,1M.25,2,S,M,N,M\n"},
	} {
		var rows strings.Builder
		rows.WriteString(s.head)
		for i := range 10 {
			rows.WriteString(strings.NewReplacer("N", strconv.Itoa(i+1), "S", strconv.Itoa(i%2), "M",
				strconv.Itoa(i%3+i%2*3)).Replace(s.row))
		}
		cmd := ledgerctl(t, "append", s.dir, "-q")
		if s.dir == fills {
			cmd.Args = append(cmd.Args, "--learn", "sym")
		}
		cmd.Stdin = strings.NewReader(rows.String())
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	run(t, "retain", fills, "--before-seq", "4", "-q")
	return orders, fills
}

// lose takes the segment [4, 8) away from a stream, as a known loss.
func lose(t *testing.T, dir string) {
	t.Helper()
	s, err := stream.OpenReader(dir)
	if err != nil {
		t.Fatal(err)
	}
	id := metafile.FormatID(s.Info().ID)
	_ = s.Close()
	drops, err := metafile.Drops{ID: id}.Add(metafile.Drop{From: 4, To: 8, Reason: metafile.ReasonLoss,
		At: time.Now().UTC()}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(dir, segment.Name(4))); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, metafile.DropsFile), drops, 0o640); err != nil {
		t.Fatal(err)
	}
}

// beyondLimit is a true condition that is too long for a server, so the client downloads the records.
// A plain bound on seq would be a range, which includes the dropped records.
var beyondLimit = "--where=seq % 2 >= 0" + strings.Repeat(" ", 5000)

// TestServeCopies: queries on a server, and on downloaded records, give the directory's results and
// errors, and leave nothing behind.
func TestServeCopies(t *testing.T) {
	longtest.Slow(t)
	root, temporary := t.TempDir(), t.TempDir()
	orders, fills := makeMarket(t, root)
	run(t, "alter", fills, "--no-state", "--yes") // a download has only the records
	holed := filepath.Join(root, "holed")
	run(t, "create", holed, "--field", "px:i64:2", "--field", "qty:i32", "--capacity", "4", "-q")
	cmd := ledgerctl(t, "append", holed, "-q")
	cmd.Stdin = strings.NewReader("ts,px,qty\n" + strings.Repeat("1,5.00,1\n", 9) + "20,6.00,2\n21,6.50,3\n30,7.00,4\n31,8.00,5\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	lose(t, holed)
	verbs := [][]string{
		{"query", holed, "--select", "count(),sum(qty)"},
		{"candles", holed, "--every", "10ns", "--since", "20ns", "--until", "30ns"},
		{"levels", holed, "--from", "6"},
		{"dump", holed, "--since", "20ns"},
		{"tail", holed, "--since", "31ns"},
		{"query", fills, "--select", "count(),sum(qty),first(sym)", "--by", "side"},
		{"query", fills, "--from", "5", "--to", "8", "--select", "count(),min(seq),max(seq)"},
		{"query", fills, "--from", "99"},
		{"query", fills, "--where", `sym == "btc" && px > 2.00`, "--since", "6ns"},
		{"candles", fills, "--every", "5ns", "--by", "sym", "--partial"},
		{"levels", fills, "--sides"},
		{"positions", fills},
		{"positions", fills, "--partial"},
		{"positions", fills, "--from", "4"},
		{"book", orders, "--to", "7"},
		{"book", orders, "--quotes", "--from", "3"},
		{"lifecycle", orders, "3"},
		{"lifecycle", orders, fills, "9", "--partial"},
	}
	type answer struct {
		out, gone string
		code      int
	}
	ask := func(args, env []string) (answer, string) {
		cmd := ledgerctl(t, args...)
		cmd.Env = append(env, "NO_COLOR=1", "TMPDIR="+temporary)
		var out, errs bytes.Buffer
		cmd.Stdout, cmd.Stderr = &out, &errs
		_ = cmd.Run() // its code is compared
		var gone []string
		for line := range strings.Lines(errs.String()) {
			if strings.HasPrefix(line, "ledgerctl: records ") {
				gone = append(gone, line)
			}
		}
		return answer{out.String(), strings.Join(gone, ""), cmd.ProcessState.ExitCode()}, errs.String()
	}
	var want []answer
	failures := 0
	for _, v := range verbs {
		a, errs := ask(v, os.Environ())
		if a.code != 0 {
			failures++
			if !strings.Contains(errs, "are gone") && !strings.Contains(errs, "[0, 4)") {
				t.Errorf("%q: %s", v, errs)
			}
		}
		want = append(want, a)
	}
	if failures != 7 { // those that reach the dropped records, without --partial
		t.Errorf("%d verbs fail in the directory", failures)
	}
	s := startServe(t, root)
	for i, v := range verbs {
		for j, arg := range v {
			if filepath.IsAbs(arg) {
				v[j] = s.url + filepath.Base(arg)
			}
		}
		got, errs := ask(v, s.env)
		if got != want[i] || strings.Contains(errs, "fetched") {
			t.Errorf("%q on the server: %+v, want %+v; %s", v, got, want[i], errs)
		}
		if v[0] == "lifecycle" || slices.Contains(v, "--where") {
			continue
		}
		got, errs = ask(append(v, beyondLimit), s.env)
		if got != want[i] || !strings.Contains(errs, "ledgerctl: fetched ") && v[0] != "dump" && v[0] != "tail" {
			t.Errorf("%q: %+v, want %+v; %s", v, got, want[i], errs)
		}
		if v[len(v)-1] == "8" && !strings.Contains(errs, "fetched 3 records") {
			t.Errorf("%q fetches more than its range: %s", v, errs)
		}
	}
	got, errs := ask([]string{"query", s.url + "fills", "--since", "6ns", "--until", "8ns", beyondLimit}, s.env)
	if got.code != 0 || !strings.Contains(errs, "fetched 2 records") {
		t.Errorf("a range of times: %+v, %s", got, errs)
	}
	for verb, use := range map[string]string{"repair": "directory"} {
		if got, errs := ask([]string{verb, s.url + "fills"}, s.env); got.code != 2 || !strings.Contains(errs, use) {
			t.Errorf("%s of a server's stream: %d, %s", verb, got.code, errs)
		}
	}
	s.stop()
	if left, err := os.ReadDir(temporary); err != nil || len(left) > 0 {
		t.Errorf("%v is left, %v", left, err)
	}
}

// TestServeCopyInterrupted: Ctrl-C while records are on their way ends the verb, and removes what
// has come.
func TestServeCopyInterrupted(t *testing.T) {
	if signal.Ignored(os.Interrupt) {
		t.Skip("these tests were started with the signal ignored, as nohup does: so is the command")
	}
	root, temporary := t.TempDir(), t.TempDir()
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte(strings.Repeat("5a", 32)), 0o600); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(root, "s")
	run(t, "create", dir, "--field", "n:u32", "-q")
	in := ledgerctl(t, "append", dir, "-q")
	in.Stdin = strings.NewReader("ts,n\n" + strings.Repeat("1,2\n", 50_000))
	if out, err := in.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	s := startServe(t, root, "--token-file", token)
	address := strings.TrimSuffix(strings.TrimPrefix(s.url, "ledger://"), "/")
	cmd := ledgerctl(t, "query", "ledger://"+stallAfter(t, address, 100_000)+"/s", beyondLimit)
	cmd.Env = append(s.env, "TMPDIR="+temporary, "LEDGER_TOKEN_FILE="+token)
	var errs strings.Builder
	cmd.Stderr = &errs
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the copy has begun", func() bool {
		left, err := filepath.Glob(filepath.Join(temporary, "*"))
		return err != nil || len(left) > 0
	})
	if err := cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if _ = cmd.Wait(); cmd.ProcessState.ExitCode() != 1 || !strings.Contains(errs.String(), "interrupted") {
		t.Errorf("%v: %s", cmd.ProcessState, &errs)
	}
	if left, err := os.ReadDir(temporary); err != nil || len(left) > 0 {
		t.Errorf("%v is left, %v", left, err)
	}
	s.stop()
}

// stallAfter passes connections on to a server, and so many bytes of its answers, then no more.
func stallAfter(t *testing.T, server string, most int64) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", server)
			if err != nil {
				_ = in.Close()
				return
			}
			go func() { _, _ = io.CopyN(in, out, most) }()
			go func() {
				_, _ = io.Copy(out, in) // until the client ends
				_, _ = in.Close(), out.Close()
			}()
		}
	}()
	return l.Addr().String()
}
