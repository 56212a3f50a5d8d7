//go:build unix

package clients

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
)

// A drillServer is a standalone server, or one node of a cluster.
type drillServer struct {
	*drill
	dir        string // that of the first is "data"
	wire, raft string
	program    string
	moreFlags  string
	cmd        *exec.Cmd // nil while it is stopped
}

func (d *drill) addServer(wire string) {
	s := &drillServer{drill: d, dir: "data", wire: wire, raft: ports.Reserve(d), program: d.firstProgram}
	if len(d.servers) > 0 {
		s.dir = fmt.Sprint("node", len(d.servers))
	}
	d.servers = append(d.servers, s)
	d.Cleanup(func() {
		s.stop(syscall.SIGKILL)
		if d.Failed() {
			lines := regexp.MustCompile(`.*(WARN|ERROR|panic|ledgerctl:|leader).*\n`).FindAllString(s.log(), -1)
			d.Logf("the log of %s:\n%s", s.dir, strings.Join(lines[max(0, len(lines)-15):], ""))
		}
	})
}

func (d *drill) isCluster() bool { return len(d.pool.addresses) > 1 }

func (s *drillServer) log() string {
	text, _ := os.ReadFile(s.path(s.dir + ".log")) // there is none before the first start
	return string(text)
}

func (s *drillServer) nodeFlags() string {
	switch {
	case !s.isCluster():
		return ""
	case s.authority == nil:
		return "--node " + s.raft
	}
	return "--node-ca nodes.pem --node-cert node.pem --node-key node.key --node " + s.raft
}

func (s *drillServer) serveCommand() *exec.Cmd {
	flags := "--token-file token --drain-timeout 100ms --http none --wire " + s.wire
	if s.authority != nil {
		flags += " --cert server.pem --key server.key"
	}
	return s.command(s.program, "serve", s.dir, flags, s.nodeFlags(), s.moreFlags)
}

// awaitLog calls f, and waits until the server has logged a text once more.
func (s *drillServer) awaitLog(text string, f func()) {
	before := strings.Count(s.log(), text)
	f()
	poll.Until(s, text+" in the log of "+s.dir, func() bool { return strings.Count(s.log(), text) > before })
}

func (s *drillServer) start() {
	log := must(os.OpenFile(s.path(s.dir+".log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600))
	defer log.Close()
	s.cmd = s.serveCommand()
	s.cmd.Stderr = log
	s.awaitLog("streams are at", func() { mustSucceed(s.cmd.Start()) })
}

func (s *drillServer) stop(signal syscall.Signal) {
	if s.cmd == nil {
		return
	}
	_ = s.cmd.Process.Signal(signal) // it may have ended
	_ = s.cmd.Wait()                 // it reports the signal, or the requests that it has cut short
	s.cmd = nil
}

// enrol makes a node of the server's directory, and starts it.
func (s *drillServer) enrol(verb, flags string) {
	said, err := s.command(s.program, "cluster", verb, s.dir, s.nodeFlags(), flags).CombinedOutput()
	if err != nil {
		s.Fatalf("cluster %s: %v: %s", verb, err, said)
	}
	s.start()
}

// serve starts all servers. If "data" is not a node's directory, a cluster is created from it.
func (d *drill) serve() {
	_, err := os.Stat(d.path("data/.cluster"))
	isNewCluster := d.isCluster() && err != nil
	for i, s := range d.servers {
		switch {
		case !isNewCluster:
			s.start()
		case i == 0:
			s.enrol("create", "")
		default:
			mustSucceed(os.RemoveAll(d.path(s.dir)))
			s.enrol("join", "--wait 2m --member "+d.servers[0].raft)
		}
	}
	if d.isCluster() {
		d.awaitVoters()
	}
}

func (d *drill) stopServers() {
	for _, s := range d.servers {
		s.stop(syscall.SIGTERM)
	}
}

// awaitVoters waits until the servers are the only members and have caught up. It returns their node IDs.
func (d *drill) awaitVoters() (ids map[*drillServer]string, leader *drillServer) {
	poll.UntilNil(d, "the voters", func() error {
		status, err := d.command("ledgerctl", "cluster status --format csv", d.location()).Output()
		ids, leader = map[*drillServer]string{}, nil
		for _, s := range d.servers {
			row := regexp.MustCompile(`(?m)^(\d+),(leader|voter),up,0,.*` + s.wire + ",").FindSubmatch(status)
			if row == nil {
				continue
			}
			ids[s] = string(row[1])
			if string(row[2]) == "leader" {
				leader = s
			}
		}
		members := strings.Count(string(status), "\n") - 1
		if leader == nil || len(ids) != len(d.servers) || members != len(ids) {
			return fmt.Errorf("%v: %s", err, status)
		}
		return nil
	})
	return ids, leader
}

// lead makes the node the leader, so that programs have to reach it.
func (s *drillServer) lead() {
	ids, _ := s.awaitVoters()
	s.ctl("cluster lead", s.location(), ids[s])
}
