//go:build unix

package main

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.com/ledger"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
)

// TestCluster: three servers make a cluster, and verbs find the one that leads.
func TestCluster(t *testing.T) {
	root := t.TempDir()
	token := filepath.Join(root, "token")
	if err := os.WriteFile(token, []byte(strings.Repeat("5a", 32)), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEDGER_TOKEN_FILE", token)
	var servers []*served
	var addresses, nodes, dirs []string
	for _, name := range []string{"a", "b", "c"} {
		dir, node := filepath.Join(root, name), ports.Reserve(t)
		args := []string{"cluster", "create", dir, "--node", node}
		if len(nodes) > 0 {
			args = []string{"cluster", "join", dir, "--node", node, "--member", strings.Join(nodes, ",")}
		}
		run(t, args...)
		s := startServe(t, dir, "--token-file", token, "--wire", ports.Reserve(t))
		servers, nodes, dirs = append(servers, s), append(nodes, node), append(dirs, dir)
		addresses = append(addresses, strings.TrimSuffix(strings.TrimPrefix(s.url, "ledger://"), "/"))
	}
	all := "ledger://" + strings.Join(addresses, ",")
	s := servers[0]
	s.run("", "create", all+"/orders", "--field", "px:i64:2")
	s.run("", "alter", all+"/orders", "--capacity", "100000", "--max-bytes", "1GiB")
	s.run("", "cluster", "upgrade", all)
	if out, err := ledgerctl(t, "create", all+"/orders", "--field", "px:i64:2").CombinedOutput(); err == nil ||
		!strings.Contains(string(out), "exists") {
		t.Errorf("a second create: %v, %s", err, out)
	}
	if got := s.run("ts,px\n1,1.25\n2,3\n", "append", all+"/orders"); got != "first_seq,count\n0,2\n" {
		t.Errorf("append printed %q", got)
	}
	for !strings.Contains(s.run("", "cluster", "status", all), "\n3,voter,up,0,") { // it has caught up
		if t.Context().Err() != nil {
			t.Fatal("node 3 doesn't vote")
		}
	}
	s.run("", "consumers", all+"/orders", "--name", "desk", "--position", "1", "--hold", "5")
	s.run("", "create", all+"/trades", "--field", "sym:u8", "--field", "px:i64:2")
	s.run("ts,sym,px\n1,BTC,1\n2,ETH,2\n3,BTC,3\n", "append", all+"/trades", "--learn", "sym")
	s.run("", "cluster", "lead", all, "3")
	file := filepath.Join(root, "trades.csv")
	if err := os.WriteFile(file, []byte("ts,sym,px\n4,SOL,4\n5,BTC,5\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second time nothing is appended
		s.run("", "import", all+"/trades", file, "--preset", "csv", "--time-column", "ts", "--time-format", "ns",
			"--map", "sym=sym:text", "--map", "px=px")
	}
	if got := s.run("", "dump", all+"/trades", "--columns", "sym,px"); got != "sym,px\nBTC,1\nETH,2\nBTC,3\nSOL,4\nBTC,5\n" {
		t.Errorf("the records with texts are %q", got)
	}
	if got := s.run("", "cluster", "status", all); !strings.Contains(got, "\n3,leader,up,0,") {
		t.Errorf("status printed %q", got)
	}
	ending := regexp.MustCompile("," + regexp.QuoteMeta(ledger.Version()) + `,[1-9]\d\n`)
	for _, at := range addresses { // one is enough, also a follower's
		poll.Until(t, "each node has its release, and the cluster's level", func() bool {
			out, _ := ledgerctl(t, "cluster", "status", "ledger://"+at).Output() // it fails without a leader
			return len(ending.FindAll(out, -1)) == len(addresses)
		})
	}
	if got := s.run("ts,px\n3,4\n", "append", all+"/orders"); got != "first_seq,count\n2,1\n" {
		t.Errorf("append printed %q", got)
	}
	for _, at := range addresses { // each node has what was just acknowledged
		if got := s.run("", "dump", "ledger://"+at+"/orders", "--max-staleness", "0", "--columns", "seq"); got != "seq\n0\n1\n2\n" {
			t.Errorf("%s has %q", at, got)
		}
	}
	extra := filepath.Join(root, "d")
	run(t, "cluster", "join", extra, "--node", ports.Reserve(t), "--member", strings.Join(nodes, ","), "--learner")
	fourth := startServe(t, extra, "--token-file", token)
	s.run("", "cluster", "members", "set", all, "1", "2", "3", "4")
	s.run("", "cluster", "members", "set", all, "1", "2", "3")
	if got := s.run("", "cluster", "status", all); strings.Contains(got, "\n4,") || !strings.Contains(got, "\n3,leader,up,0,") {
		t.Errorf("status printed %q", got)
	}
	<-fourth.drained
	if err := fourth.cmd.Wait(); err == nil || !strings.Contains(fourth.log.String(), "was removed from its cluster") {
		t.Errorf("the removed node's server ended with %v: %s", err, &fourth.log)
	}
	for !strings.Contains(s.run("", "consumers", all+"/orders"), ",desk,1,") { // so it may here
		if t.Context().Err() != nil {
			t.Fatal("the consumer is gone")
		}
	}
	s.run("", "seal", all+"/orders")
	s.run("", "create", all+"/old", "--field", "n:u8", "--keep-records", "5")
	s.run("", "rm", all+"/old", "--yes")
	for strings.Contains(s.run("", "ls", all), "/old,") { // the node that is asked may lag
		if t.Context().Err() != nil {
			t.Fatal("the removed stream is there")
		}
	}
	if _, err := ledgerctl(t, "append", dirs[0]+"/orders").CombinedOutput(); err == nil {
		t.Error("ledgerctl appends to one node's copy")
	}
	for i := range servers {
		servers[2-i].stop() // each hands over, as long as there is a majority
	}
	run(t, "cluster", "recover", dirs[2], "--yes")
	alone := startServe(t, dirs[2], "--token-file", token)
	if got := alone.run("ts,px\n4,5\n", "append", alone.url+"orders"); got != "first_seq,count\n3,1\n" {
		t.Errorf("after the recovery append printed %q", got)
	}
	alone.stop()
	var want []byte
	for _, dir := range dirs {
		run(t, "verify", filepath.Join(dir, "orders"))
		files, err := filepath.Glob(filepath.Join(dir, "orders", "*.seg"))
		if err != nil || len(files) != 1 {
			t.Fatalf("%s has %d sealed files, %v", dir, len(files), err)
		}
		got, err := os.ReadFile(files[0])
		if want == nil {
			want = got
		}
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s has another file: %v", dir, err)
		}
	}
}
