//go:build linux

package main

import (
	"fmt"
	"io"
	"io/fs"
	"log"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"example.com/ledger/bench/internal/scratch"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

// A site is a directory, or servers in processes of their own.
type site struct {
	kind, dir string
	nodes     []*node
}

type node struct {
	http, wire, raft string
	process          *exec.Cmd
}

func freeAddress() string {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	return l.Addr().String()
}

func until(what string, done func() bool) {
	for began := time.Now(); !done(); time.Sleep(20 * time.Millisecond) {
		if time.Since(began) > 2*time.Minute {
			log.Panicf("waited in vain for %s", what)
		}
	}
}

// command returns one that ends with this process, and has Go's default settings.
func command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), "GOGC=100", "PYTHONPATH=../python/src")
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

func newSite(kind string) *site {
	count, known := map[string]int{"directory": 0, "server": 1, "cluster": 3}[kind]
	if !known {
		log.Fatalf("unknown location %q", kind)
	}
	s := &site{kind: kind, dir: must(filepath.Abs(must(scratch.Dir(*parent, "day"))))}
	token := server.NewToken()
	check(os.Setenv("LEDGER_TOKEN", token))
	check(os.WriteFile(filepath.Join(s.dir, "token"), []byte(token), 0o600))
	for i := range count {
		n := &node{http: freeAddress(), wire: freeAddress(), raft: freeAddress()}
		s.nodes = append(s.nodes, n)
		switch {
		case kind == "server":
			check(os.Mkdir(s.root(i), 0o750))
		case i == 0:
			check(command(*ledgerctl, "cluster", "create", s.root(i), "--node", n.raft).Run())
		default:
			check(command(*ledgerctl, "cluster", "join", s.root(i), "--node", n.raft, "--member", s.nodes[0].raft).Run())
		}
		s.start(i)
	}
	return s
}

func (s *site) root(node int) string { return filepath.Join(s.dir, strconv.Itoa(node)) }

func (s *site) bucket() string { return filepath.Join(s.dir, "bucket") }

func (s *site) start(i int) {
	n := s.nodes[i]
	args := []string{"serve", s.root(i), "--http", n.http, "--wire", n.wire, "--quiet",
		"--token-file", filepath.Join(s.dir, "token")}
	if s.kind == "cluster" {
		args = append(args, "--node", n.raft)
	}
	n.process = command(*ledgerctl, args...)
	n.process.Stderr = os.Stderr
	check(n.process.Start())
	until("a server", func() bool { return n.get("/readyz") != "" })
}

// get returns a page, or "".
func (n *node) get(path string) string {
	request := must(http.NewRequest(http.MethodGet, "http://"+n.http+path, nil))
	request.Header.Set("Authorization", "Bearer "+os.Getenv("LEDGER_TOKEN"))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return ""
	}
	return string(must(io.ReadAll(response.Body)))
}

func (s *site) restart() {
	for i, n := range s.nodes {
		check(n.process.Process.Signal(syscall.SIGTERM))
		check(n.process.Wait())
		s.start(i)
	}
}

func kill(process *exec.Cmd) {
	_ = process.Process.Kill() // it may have ended
	_ = process.Wait()
}

func (s *site) remove() {
	for _, n := range s.nodes {
		kill(n.process)
	}
	check(os.RemoveAll(s.dir))
}

func (s *site) location() string {
	if s.nodes == nil {
		return s.root(0)
	}
	var addresses []string
	for _, n := range s.nodes {
		addresses = append(addresses, n.wire)
	}
	return "ledger://" + strings.Join(addresses, ",")
}

func (s *site) connect() *store.Store {
	o := connect.Options{OnNote: func(text string) { log.Print(text) }}
	o.Client.Token = os.Getenv("LEDGER_TOKEN")
	return must(connect.Open(ctx, s.location(), o))
}

func proc(pid int, file string) string {
	return string(must(os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))))
}

// figure returns the number after a name at the start of a line.
func figure(text, name string) float64 {
	_, rest, _ := strings.Cut(text, "\n"+name)
	return must(strconv.ParseFloat(strings.Fields(rest)[0], 64))
}

// A cost is CPU time in nanoseconds, and the bytes of the pages that were written.
type cost struct{ cpu, written float64 }

// cost returns that of all processes so far. The kernel adds those that have ended to their parent.
func (s *site) cost() (c cost) {
	pids := []int{os.Getpid()}
	for _, n := range s.nodes {
		pids = append(pids, n.process.Process.Pid)
	}
	for _, pid := range pids {
		c.written += figure(proc(pid, "io"), "write_bytes:")
		_, stat, _ := strings.Cut(proc(pid, "stat"), ") ")
		for _, ticks := range strings.Fields(stat)[11:15] {
			c.cpu += must(strconv.ParseFloat(ticks, 64)) * 1e7
		}
	}
	return c
}

func anonymousMiB(pid int) float64 { return figure(proc(pid, "status"), "RssAnon:") / 1024 }

func mappings(pid int) float64 { return float64(strings.Count(proc(pid, "maps"), "\n")) }

// most returns the highest figure among the processes that write the stream.
func (s *site) most(of func(pid int) float64) (most float64) {
	if s.nodes == nil {
		return of(os.Getpid())
	}
	for _, n := range s.nodes {
		most = max(most, of(n.process.Process.Pid))
	}
	return most
}

func (s *site) goroutines() (most int) {
	if s.nodes == nil {
		return runtime.NumGoroutine()
	}
	for _, n := range s.nodes {
		most = max(most, int(figure(n.get("/metrics"), "ledger_goroutines ")))
	}
	return most
}

func sizeOf(dir string) (bytes int64) {
	check(filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil { // else it was deleted meanwhile
			bytes += info.Size()
		}
		return nil
	}))
	return bytes
}
