//go:build faultfs && linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/store"
)

// vanishingMount leaves empty mount points in place of the shares of the bucket and of the anchor.
func vanishingMount(v *venue, _ *machine, during func()) {
	logged := listening(v.machines...)
	v.archive.vanish()
	v.anchor.vanish()
	during()
	v.eventually("a node misses the archive", func() error {
		check(v.t, v.archive.untouched())
		return logged("the archive is unavailable")
	})
	v.archive.mount()
	v.anchor.mount()
}

// vanishingMountAndRestart also restarts the leader, so that nodes meet the empty mount points without a memory.
func vanishingMountAndRestart(v *venue, m *machine, during func()) {
	vanishingMount(v, m, func() {
		logged := listening(v.machines...)
		m.kill()
		m.start()
		during()
		v.eventually("the next leader misses the archive", func() error { return logged("the archive is unavailable") })
	})
}

// silentBucket lets S3 swallow uploads, and the reads of more abandoned scans than a server runs at once.
func silentBucket(v *venue, m *machine, during func()) {
	undo := v.s3.silent()
	defer undo()
	wait := 250 * time.Millisecond
	v.eventually("the bucket swallows uploads and reads", func() error {
		var scans sync.WaitGroup
		for range 8 {
			scans.Go(func() { v.abandonScan(m, wait) })
		}
		scans.Wait()
		wait = min(2*wait, answerTime)
		if reads, others := v.s3.swallowed(); reads == 0 || others == 0 {
			return fmt.Errorf("%d reads and %d other requests", reads, others)
		}
		return nil
	})
	during()
	// This stream's bucket is well, so all its records can be read, also on that machine.
	v.must(m, "query", "ledger://"+m.service()+"/fills", "--select", "sum(id)")
}

// abandonScan reads trades from its first record, and gives up after a while.
func (v *venue) abandonScan(m *machine, after time.Duration) {
	ctx, cancel := context.WithTimeout(v.ctx, after)
	defer cancel()
	c, err := v.connect(ctx, watcher, m)
	if err != nil {
		return
	}
	defer func() { _ = c.Close() }()
	s, err := c.Store().Open(ctx, "trades", store.OpenOptions{})
	if err != nil {
		return
	}
	for _, err := range s.Scan(ctx, store.ScanRequest{}) {
		if err != nil {
			v.heard("a scan of a silent bucket", err)
			return
		}
	}
}

// noSpace fills a machine's disk until the leader's status shows that it has stalled.
func noSpace(v *venue, m *machine, during func()) {
	v.mayFail.Store(true) // an election may make it the leader
	undo := filled(v.group, m, nil)
	defer undo()
	v.eventually("the full node stalls", func() error {
		m.fill() // retention and compaction free some space
		behind, err := v.behind(m)
		if err == nil && behind < 100 {
			return fmt.Errorf("it is %d entries behind", behind)
		}
		return err
	})
	during()
}

// behind returns how many entries the leader has applied and a machine has not, by the leader's status.
func (v *venue) behind(m *machine) (uint64, error) {
	_, now := v.leader()
	for _, member := range now.Members {
		if member.Service == m.service() && member.Applied != nil {
			return now.Applied - min(now.Applied, *member.Applied), nil
		}
	}
	return 0, fmt.Errorf("the leader does not know how far machine %d has applied", m.space.id)
}

const outOfDescriptors = "too many open files"

// noDescriptors lets a running node open nothing.
func noDescriptors(v *venue, m *machine, during func()) {
	starve(v, m, 3, during)
}

// fewDescriptors lowers a running node's limit until some of its calls fail.
func fewDescriptors(v *venue, m *machine, during func()) {
	open, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", m.pid()))
	check(v.t, err)
	starve(v, m, uint64(len(open)+2), during)
}

// starve lowers a node's soft limit on descriptors from a first value, until the node reports the lack.
func starve(v *venue, m *machine, limit uint64, during func()) {
	v.mayFail.Store(true)
	logged := listening(m)
	pid := m.pid()
	var normal unix.Rlimit
	check(v.t, unix.Prlimit(pid, unix.RLIMIT_NOFILE, nil, &normal))
	v.eventually("the node runs out of descriptors", func() error {
		if logged(outOfDescriptors) == nil {
			return nil
		}
		check(v.t, unix.Prlimit(pid, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: limit, Max: normal.Max}, nil))
		limit = max(3, limit-1)
		time.Sleep(200 * time.Millisecond)
		return logged(outOfDescriptors)
	})
	during()
	if m.pid() != pid {
		v.t.Fatalf("seed %d: machine %d ended for lack of descriptors", *seed, m.space.id)
	}
	check(v.t, unix.Prlimit(pid, unix.RLIMIT_NOFILE, &normal, nil))
}

func (m *machine) pid() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.cmd.Process.Pid
}

// floodLimit is the limit on descriptors of a node that is flooded.
const floodLimit = 256

// flood opens more idle connections to each port of a node than it may have descriptors. It must keep enough of them
// for its files.
func flood(v *venue, m *machine, during func()) {
	v.mayFail.Store(true)
	leader, _ := v.leader()
	v.restart(m, floodLimit)
	if m == leader {
		v.lead(m)
	}
	logged := listening(m)
	pid := m.pid()
	var idle []net.Conn
	for _, port := range []string{":7481", ":7482"} {
		for range 2 * floodLimit {
			conn, err := v.net.space(v.t, watcher).dial(v.ctx, "tcp", m.space.host()+port)
			check(v.t, err)
			idle = append(idle, conn)
		}
	}
	during()
	if m.pid() != pid || logged(outOfDescriptors) == nil {
		v.t.Errorf("seed %d: idle connections took the descriptors of machine %d", *seed, m.space.id)
	}
	for _, conn := range idle {
		_ = conn.Close()
	}
	v.restart(m, 0)
}

// restart starts a machine again with a limit on descriptors, or with the usual one for 0.
func (v *venue) restart(m *machine, files int) {
	m.stop()
	m.files = files
	m.start()
	v.well()
	var limit unix.Rlimit
	check(v.t, unix.Prlimit(m.pid(), unix.RLIMIT_NOFILE, nil, &limit))
	if files > 0 && limit.Max != uint64(files) {
		v.t.Fatalf("machine %d may have %d descriptors, not %d", m.space.id, limit.Max, files)
	}
}

// lead makes a machine the leader.
func (v *venue) lead(m *machine) {
	v.eventually("the leadership moves", func() error {
		now, err := m.ask()
		if err != nil || now.Leader == now.Node {
			return err
		}
		return errors.Join(v.manage(protocol.Change{Lead: &now.Node}), errors.New("another node leads"))
	})
}
