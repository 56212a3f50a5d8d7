//go:build unix

package clients

import (
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"example.com/ledger/internal/testkit/ports"
	"example.com/ledger/internal/testkit/rig"
)

// These procedures change the servers, and leave the streams as they are.

// underLoad calls f while the programs that are left running do a round. A standalone server has an outage instead.
func (d *drill) underLoad(f func()) {
	d.pause()
	var load sync.WaitGroup
	defer load.Wait()
	load.Go(func() {
		d.each(func(c *cell) {
			if !c.restarts && d.isCluster() {
				c.round()
			}
		})
	})
	f()
}

// othersThan returns all servers but one.
func (d *drill) othersThan(s *drillServer) []*drillServer {
	return slices.DeleteFunc(slices.Clone(d.servers), func(other *drillServer) bool { return other == s })
}

func (d *drill) upgrade() {
	if !d.isCluster() {
		d.offline(func() { d.servers[0].program = "ledgerctl" })
		return
	}
	ids, leader := d.awaitVoters()
	for _, s := range append(d.othersThan(leader), leader) {
		d.underLoad(func() {
			d.ctl("cluster drain", d.location(), ids[s])
			s.stop(syscall.SIGTERM)
			s.program = "ledgerctl"
			s.start()
			d.awaitVoters()
		})
	}
	d.ctl("cluster upgrade", d.location())
}

// loseDisk empties the leader's directory. A supervisor starts the server again before the operator replaces the node.
func (d *drill) loseDisk() {
	ids, lost := d.awaitVoters()
	d.underLoad(func() {
		lost.stop(syscall.SIGKILL)
		mustSucceed(os.RemoveAll(d.path(lost.dir)))
		mustSucceed(os.Mkdir(d.path(lost.dir), 0o700))
		d.mustRefuse(lost.serveCommand(), "cluster join")
	})
	d.underLoad(func() {
		lost.enrol("join", "--wait 2m --replace "+ids[lost]+" --member "+d.othersThan(lost)[0].raft)
		lost.lead()
	})
}

// moveLeader gives one node addresses that no program was told.
func (d *drill) moveLeader() {
	_, s := d.awaitVoters()
	d.underLoad(func() {
		s.stop(syscall.SIGTERM)
		s.wire, s.raft = ports.Reserve(d), ports.Reserve(d)
		s.start()
		s.lead()
		d.awaitVoters()
	})
}

// moveAll changes every address. No program can find the servers, so the operator restarts each with the new ones.
func (d *drill) moveAll() {
	d.offline(func() {
		d.each(func(c *cell) {
			if c.started && !c.reads {
				c.program.try()
			}
			c.halt()
		})
		for i, s := range d.servers {
			s.wire, s.raft = ports.Reserve(d), ports.Reserve(d)
			d.pool.addresses[i] = s.wire
		}
		for _, s := range d.servers {
			if d.isCluster() {
				s.moreFlags = "--node-peers " + d.othersThan(s)[0].raft
			}
		}
	})
}

func (d *drill) useTLS() {
	d.authority, d.caFile = must(rig.NewAuthority("servers", 1)), d.path("ca.pem")
	nodes := must(rig.NewAuthority("nodes", 1))
	d.write("ca.pem", d.authority.PEM)
	d.write("nodes.pem", nodes.PEM)
	mustSucceed(d.authority.Issue(d.path("server"), 1))
	mustSucceed(nodes.Issue(d.path("node"), 1))
}

func (d *drill) reload() {
	for _, s := range d.servers {
		s.awaitLog("msg=reloaded", func() { mustSucceed(s.cmd.Process.Signal(syscall.SIGHUP)) })
	}
}

// renewCertificates also rotates the nodes' authority. A crash then makes the programs connect again.
func (d *drill) renewCertificates() {
	d.underLoad(func() {
		nodes := must(rig.NewAuthority("new nodes", 1))
		d.write("nodes.pem", append(must(os.ReadFile(d.path("nodes.pem"))), nodes.PEM...))
		d.reload()
		mustSucceed(nodes.Issue(d.path("node"), 1))
		mustSucceed(d.authority.Issue(d.path("server"), 1))
		d.reload()
		d.write("nodes.pem", nodes.PEM)
		d.reload()
	})
	leader := d.servers[0]
	if d.isCluster() {
		_, leader = d.awaitVoters()
	}
	leader.stop(syscall.SIGKILL)
	leader.start()
}

// revokeToken replaces a leaked token without a restart.
func (d *drill) revokeToken() {
	d.pause()
	d.move("token", "leaked")
	d.newToken()
	d.reload()
	for _, s := range d.servers {
		cmd := d.command("ledgerctl", "ls ledger://"+s.wire)
		cmd.Env = append(cmd.Env, "LEDGER_TOKEN_FILE="+d.path("leaked"))
		d.mustRefuse(cmd, "(?i)token|credential")
	}
}

// beImpatient gives the clients a timeout that an outage can exceed. It allows for an election.
func (d *drill) beImpatient() {
	d.timeout = time.Second
	if d.isCluster() {
		d.timeout = 2 * time.Second
	}
}

func (d *drill) isImpatient() bool { return d.timeout < patience() }

func (d *drill) outage() {
	d.offline(func() {
		for _, reads := range []bool{false, true} { // a waiting consumer occupies its adapter
			d.each(func(c *cell) {
				if c.started && c.reads == reads {
					c.program.try()
				}
			})
		}
		time.Sleep(d.timeout + time.Second)
	})
}
