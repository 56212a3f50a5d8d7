//go:build !duckdb

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/bench/internal/source"
	"example.com/ledger/cluster"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// What askMeanwhile measures.
const (
	whileFloor   = groupFloor
	whileNothing = "appends alone"
	whileSealing = "appends while a segment is sealed"
	whileLagging = "appends while a follower catches up from the log"
	whileJoining = "appends while a new node fetches the streams"
	lagging      = "a follower catches up from the log, without appends"
	joining      = "a new node fetches the streams, without appends"
)

// Columns of askMeanwhile's table.
const (
	timesQuiet    = "times the quiet p99"
	leaderChanges = "leader changes"
)

// samplesMin is how many appends a p99.9 takes at least.
const samplesMin = 5500

// A meanwhile is three nodes whose connections are counted, and what one caller's appends took.
type meanwhile struct {
	spec
	ctx     context.Context
	nodes   []*cluster.Node
	ring    *source.Ring // of single records
	batches *source.Ring
	leader  int // the node that took the last append
	took    *measure.Hist
	quiet   *measure.Hist // of appends alone, before and after the turns
	moved   atomic.Int64  // bytes between nodes, in both directions
	figures map[string]float64
}

func meanwhileCell(s spec) (o outcome, err error) {
	m := &meanwhile{spec: s, ring: source.NewRing(1), batches: source.NewRing(1024), took: measure.NewHist(),
		quiet: measure.NewHist(), figures: make(map[string]float64)}
	if s.Engine == whileFloor {
		s.Goroutines, s.Batch = 1, 1
		return appendOver(openFloorGroup, s)
	}
	var cancel context.CancelFunc
	m.ctx, cancel = context.WithTimeout(context.Background(), 4*time.Minute)
	defer cancel()
	var at []net.Listener
	for range 3 {
		l, err := m.listen("127.0.0.1:0")
		if err != nil {
			return o, err
		}
		at = append(at, l)
	}
	if m.nodes, err = ledgerNodes(m.ctx, s.Dir, at...); err != nil {
		return o, err
	}
	defer func() { err = errors.Join(err, closeNodes(m.nodes)) }()
	term := m.nodes[0].Leader().Term
	if err := m.run(); err != nil {
		return o, err
	}
	m.figures[leaderChanges] = float64(m.nodes[m.leader].Leader().Term - term)
	m.took.Into(m.figures)
	if m.quiet.Count() > 0 {
		quiet := make(map[string]float64)
		m.quiet.Into(quiet)
		if quiet["p99"] > 0 && m.figures["p99"] > 0 { // a short run has too few appends for it
			m.figures[timesQuiet] = m.figures["p99"] / quiet["p99"]
		}
	}
	return outcome{Figures: m.figures}, nil
}

func (m *meanwhile) run() error {
	switch m.Engine {
	case whileNothing:
		return m.appendDuring(func() error { time.Sleep(m.For); return nil }) // that long is measured
	case whileSealing:
		return m.turns(m.seal)
	case whileLagging:
		return m.turns(func() error { return m.lag(m.appendDuring) })
	case whileJoining:
		if err := m.fill(m.Records); err != nil {
			return err
		}
		return m.turns(func() error { return m.join(m.appendDuring) })
	case lagging:
		return m.lag(alone)
	case joining:
		if err := m.fill(m.Records); err != nil {
			return err
		}
		return m.join(alone)
	}
	return fmt.Errorf("no measurement %q", m.Engine)
}

func alone(work func() error) error { return work() }

// turns does something again until there are enough appends for a p99.9, or it has taken too long.
func (m *meanwhile) turns(do func() error) error {
	if err := m.appendQuietly(); err != nil {
		return err
	}
	for began := time.Now(); ; {
		if err := do(); err != nil {
			return err
		}
		if m.took.Count() >= samplesMin || time.Since(began) > 2*m.For {
			return m.appendQuietly()
		}
	}
}

// appendQuietly measures single appends while the same nodes have nothing else to do.
func (m *meanwhile) appendQuietly() error {
	time.Sleep(m.For / 32) // for what the last batches have left to do
	for end := time.Now().Add(m.For / 16); time.Now().Before(end); {
		if err := m.appendOne(m.quiet); err != nil {
			return err
		}
	}
	return nil
}

// appendOne times an append of one record. If the leader changes, that includes finding the next one.
func (m *meanwhile) appendOne(took *measure.Hist) error {
	began := time.Now()
	err := m.append(m.ring.Next(1))
	took.Add(time.Since(began))
	return err
}

func (m *meanwhile) append(recs []byte) (err error) {
	m.leader, _, err = appendAnywhere(m.ctx, m.nodes, m.leader, recs)
	return err
}

// appendDuring appends single records, one after the other, until work has ended.
func (m *meanwhile) appendDuring(work func() error) error {
	done := make(chan error, 1)
	go func() { done <- work() }()
	for {
		select {
		case err := <-done:
			return err
		default:
		}
		if err := m.appendOne(m.took); err != nil {
			return errors.Join(err, <-done)
		}
	}
}

// fill appends records in batches of 1,024.
func (m *meanwhile) fill(records uint64) error {
	for range records / 1024 {
		if err := m.append(m.batches.Next(1024)); err != nil {
			return err
		}
	}
	return nil
}

// seal fills the active segment, and has it sealed on all nodes while appends go on. Single appends end the
// segment, so that all of the sealing is measured.
func (m *meanwhile) seal() error {
	const singles = 32
	end, _, err := ends(m.ctx, m.nodes[m.leader])
	if err != nil {
		return err
	}
	full := end - end%stream.CapacityDefault + stream.CapacityDefault
	for end < full {
		n := min(1024, max(1, int(full-end)-singles))
		if err := m.append(m.batches.Next(1024)[:n*source.Width]); err != nil {
			return err
		}
		end += stream.Seq(n)
	}
	return m.appendDuring(func() error {
		return await(m.ctx, func() bool {
			for _, n := range m.nodes {
				if _, sealed, err := ends(m.ctx, n); err != nil || sealed < full {
					return false
				}
			}
			return true
		})
	})
}

// lag stops a node, appends, and has the node catch up.
func (m *meanwhile) lag(during func(func() error) error) error {
	const behind = 2
	root, address := filepath.Join(m.Dir, fmt.Sprint(behind)), m.nodes[behind].Status().Members[behind].Address
	if err := m.nodes[behind].Close(); err != nil {
		return err
	}
	err := m.fill(m.Records)
	l, lerr := m.listen(address)
	if err = errors.Join(err, lerr); err != nil {
		return err
	}
	n := m.nodes[behind] // it takes its place when the caller, who may look for a leader, has stopped
	err = m.catchUp(during, int64(m.Records/1024*1024)*source.Width, func() (_ *cluster.Node, err error) {
		n, err = cluster.Open(root, cluster.Options{Listener: l, Listen: address})
		return n, err
	})
	if n != nil {
		m.nodes[behind] = n
	}
	return err
}

// join has a fourth node fetch all that there is, and leave.
func (m *meanwhile) join(during func(func() error) error) error {
	missing, err := m.size()
	if err != nil {
		return err
	}
	root := filepath.Join(m.Dir, "new")
	l, err := m.listen("127.0.0.1:0")
	if err != nil {
		return err
	}
	var n *cluster.Node
	err = m.catchUp(during, missing, func() (_ *cluster.Node, err error) {
		n, err = joinNode(m.ctx, root, m.nodes[0], cluster.Options{Listener: l, Listen: l.Addr().String()})
		return n, err
	})
	if err != nil {
		return err
	}
	id := n.Status().Node
	err = n.Close()
	removed := await(m.ctx, func() bool { // not during its promotion
		return slices.ContainsFunc(m.nodes, func(at *cluster.Node) bool { return at.RemoveMember(m.ctx, id) == nil })
	})
	return errors.Join(err, removed, os.RemoveAll(root))
}

// catchUp measures how fast a node that is just opened gets what it lacks, and sets it against a
// floor that is measured right after.
func (m *meanwhile) catchUp(during func(func() error) error, missing int64, open func() (*cluster.Node, error)) error {
	want, _, err := ends(m.ctx, m.nodes[0])
	if err != nil {
		return err
	}
	var took time.Duration
	sent := m.moved.Load()
	err = during(func() error {
		began := time.Now()
		n, err := open()
		if err != nil {
			return err
		}
		err = await(m.ctx, func() bool {
			end, _, err := ends(m.ctx, n)
			return err == nil && end >= want
		})
		took = time.Since(began)
		return err
	})
	if err != nil || m.took.Count() > 0 {
		return err
	}
	sent = m.moved.Load() - sent
	floor, err := sendAndSync(filepath.Join(m.Dir, "floor"), missing)
	m.figures["bytes/s"] = float64(missing) / took.Seconds()
	m.figures["times the floor's"] = float64(floor) / float64(took)
	m.figures["bytes sent a byte that was missing"] = float64(sent) / float64(missing)
	return err
}

// ends returns where a node's records end, and those of them that are in sealed files.
func ends(ctx context.Context, n *cluster.Node) (end, sealed stream.Seq, err error) {
	snap, err := n.Snapshot(ctx, "fills")
	if err != nil {
		return 0, 0, err
	}
	defer snap.Close()
	for p, err := range snap.Parts(snap.First(), snap.End()) {
		if err != nil {
			return 0, 0, err
		}
		if _, ok := p.Header(); ok {
			sealed = p.End
		}
	}
	return snap.End(), sealed, nil
}

// size is how many bytes a node has to fetch that has nothing.
func (m *meanwhile) size() (bytes int64, err error) {
	end, sealed, err := ends(m.ctx, m.nodes[0])
	if err != nil {
		return 0, err
	}
	bytes = int64(end-sealed) * source.Width
	for first := uint64(0); first < uint64(sealed); first += stream.CapacityDefault {
		info, err := os.Stat(filepath.Join(m.Dir, "0", "fills", segment.Name(first)))
		if err != nil {
			return 0, err
		}
		bytes += info.Size()
	}
	return bytes, nil
}

// sendAndSync is the least that catching up takes: bytes go over loopback, to a file, and are synced.
func sendAndSync(path string, bytes int64) (took time.Duration, err error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	defer l.Close()
	f, err := os.Create(path)
	if err != nil {
		return 0, err
	}
	defer os.Remove(path)
	defer f.Close()
	began, sent := time.Now(), make(chan error, 1)
	go func() {
		c, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			sent <- err
			return
		}
		b := source.NewRing(1 << 14).Next(1 << 14)
		for left := bytes; left > 0 && err == nil; left -= int64(len(b)) {
			_, err = c.Write(b[:min(left, int64(len(b)))])
		}
		sent <- errors.Join(err, c.Close())
	}()
	c, err := l.Accept()
	if err != nil {
		return 0, err
	}
	defer c.Close()
	_, err = io.CopyBuffer(struct{ io.Writer }{f}, struct{ io.Reader }{c}, make([]byte, 1<<20))
	err = errors.Join(err, f.Sync(), <-sent)
	return time.Since(began), err
}

// listen returns a listener whose connections are counted.
func (m *meanwhile) listen(address string) (net.Listener, error) {
	l, err := net.Listen("tcp", address)
	return counted{l, &m.moved}, err
}

type counted struct {
	net.Listener
	bytes *atomic.Int64
}

func (l counted) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return countedConn{c, l.bytes}, err
}

type countedConn struct {
	net.Conn
	bytes *atomic.Int64
}

func (c countedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.bytes.Add(int64(n))
	return n, err
}

func (c countedConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.bytes.Add(int64(n))
	return n, err
}
