//go:build faultfs && linux

package faults

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"flag"
	"fmt"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.com/ledger/client"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/store"
)

var (
	ledgerctl       = flag.String("faults.ledgerctl", "", "the program that clusters are made of; built if it isn't given")
	clusterKills    = flag.Int("faults.kills", 1000, "how often the full run kills a cluster's leader")
	clusterCuts     = flag.Int("faults.cuts", 200, "and cuts the power of all its machines")
	clusterTroubles = flag.Int("faults.troubles", 20, "and lets each of its other troubles happen")
	only            = flag.String("faults.trouble", "", "only those whose name has this in it")
	keep            = flag.String("faults.keep", "", "a directory for the files of a cluster that fails")
	older           = flag.String("faults.older", "", "an older ledgerctl, for clusters of two versions")
)

// A group is a cluster of servers, each of which has its own network and its own disk.
type group struct {
	t        *testing.T
	net      *network
	kind     string // of the file systems
	files    string // a directory for the certificate and the token
	token    string
	tls      *tls.Config
	machines []*machine
	env      []string                  // added to the environment of every command
	flags    func(m *machine) []string // added to a machine's serve; may be nil
}

// A machine runs a node of the cluster, and starts it again when it ends by itself.
type machine struct {
	g      *group
	space  *space
	volume *volume
	binary string

	mu    sync.Mutex
	cmd   *exec.Cmd
	ended chan struct{} // closed when cmd has
	off   bool          // it isn't to be started again
	log   *os.File
	watch *client.Client // asks it what it knows of the cluster; nil if there is none
	ends  int            // how often it ended by itself
	files int            // the limit on descriptors that it is started with; 0 is the test's own
}

// volumeSize is room for the logs of a node, in bytes.
const volumeSize = 1 << 30

// watcher is the address from which the test looks at the nodes: it is never cut off.
const watcher = 100

// newGroup starts a cluster of so many nodes.
func newGroup(t *testing.T, kind string, nodes int, binary string) *group {
	t.Helper()
	g := emptyGroup(t, kind)
	for range nodes {
		g.add(binary)
	}
	g.well()
	return g
}

// emptyGroup returns a group without a machine.
func emptyGroup(t *testing.T, kind string) *group {
	t.Helper()
	g := &group{t: t, net: newNetwork(t), kind: kind, files: t.TempDir(), token: strings.Repeat("5a", 32)}
	g.t.Cleanup(g.end)
	g.certify()
	check(t, os.WriteFile(filepath.Join(g.files, "token"), []byte(g.token), 0o600))
	g.net.space(t, watcher)
	return g
}

// end ends all processes and takes the disks away.
func (g *group) end() {
	for _, m := range g.machines {
		m.kill()
		if g.t.Failed() || *only != "" {
			b, _ := os.ReadFile(m.log.Name())
			g.t.Logf("the last that machine %d said:\n%s", m.space.id, b[max(0, len(b)-4000):])
		}
		if g.t.Failed() && *keep != "" {
			g.t.Logf("machine %d is kept: %v", m.space.id, m.keep(*keep))
		}
		_ = m.log.Close()
		m.volume.remove()
	}
	g.machines = nil
	g.net.end()
}

// keep copies the files of a machine that is off, and what it said.
func (m *machine) keep(dir string) error {
	dir = filepath.Join(dir, fmt.Sprintf("%s-%d", m.g.t.Name(), *seed), fmt.Sprint(m.space.id))
	b, err := os.ReadFile(m.log.Name())
	return errors.Join(err, os.CopyFS(dir, os.DirFS(m.dir())), os.WriteFile(filepath.Join(dir, "log"), b, 0o600))
}

// program returns the path of ledgerctl, and builds it first if it has to.
func program(t *testing.T) string {
	t.Helper()
	if *ledgerctl != "" {
		return *ledgerctl
	}
	path := filepath.Join(t.TempDir(), "ledgerctl")
	if out, err := exec.Command("go", "build", "-o", path, "../../../cmd/ledgerctl").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return path
}

// certify makes the one certificate that all have.
func (g *group) certify() {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(g.t, err)
	c := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(30 * 24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
	for id := range byte(watcher) {
		c.IPAddresses = append(c.IPAddresses, net.IPv4(10, 77, 0, id))
	}
	cert, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	check(g.t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	check(g.t, err)
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})
	check(g.t, os.WriteFile(filepath.Join(g.files, "cert"), text, 0o600))
	check(g.t, os.WriteFile(filepath.Join(g.files, "key"),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), 0o600))
	g.tls = &tls.Config{RootCAs: x509.NewCertPool()}
	g.tls.RootCAs.AppendCertsFromPEM(text)
}

// add begins the cluster with a new machine, or lets it join.
func (g *group) add(binary string) *machine {
	g.t.Helper()
	m := &machine{g: g, space: g.net.space(g.t, byte(len(g.machines)+1)), volume: formatSize(g.t, g.kind, volumeSize), binary: binary}
	g.t.Cleanup(g.end) // before the volume goes
	var err error
	m.log, err = os.Create(filepath.Join(g.files, fmt.Sprintf("log%d", m.space.id)))
	check(g.t, err)
	m.join()
	g.machines = append(g.machines, m)
	return m
}

// join makes the machine a node of the cluster, or begins that, and starts it.
func (m *machine) join() {
	m.g.t.Helper()
	args := []string{"cluster", "create", m.dir()}
	if len(m.g.machines) > 0 {
		args[1] = "join"
		for _, other := range m.g.machines {
			if other != m {
				args = append(args, "--member", other.space.host()+":7482")
			}
		}
	}
	m.g.eventually("a node joins", func() error {
		check(m.g.t, os.RemoveAll(m.dir()))
		return m.run(args...)
	})
	m.start()
}

func (m *machine) dir() string { return filepath.Join(m.volume.dir, "data") }

// service is where clients reach the machine.
func (m *machine) service() string { return m.space.host() + ":7481" }

// command is ledgerctl with the node's address and certificate.
func (m *machine) command(args ...string) *exec.Cmd {
	file := func(name string) string { return filepath.Join(m.g.files, name) }
	cmd := exec.Command(m.binary, append(args, "--node", m.space.host()+":7482", "--node-ca", file("cert"),
		"--node-cert", file("cert"), "--node-key", file("key"))...)
	cmd.Env = append(os.Environ(), "NO_COLOR=1", "GOMAXPROCS=2")
	cmd.Env = append(cmd.Env, m.g.env...)
	return cmd
}

// run runs ledgerctl on the machine to its end.
func (m *machine) run(args ...string) error {
	cmd := m.command(args...)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := m.space.start(cmd); err != nil {
		return err
	}
	defer unless(time.Minute, func() { _ = cmd.Process.Kill() })()
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("%s: %w: %s", args, err, &out)
	}
	return nil
}

// start starts the server.
func (m *machine) start() {
	m.g.t.Helper()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.off = false
	if err := m.serve(); err != nil {
		m.g.t.Error(err)
	}
}

func (m *machine) serve() error {
	file := func(name string) string { return filepath.Join(m.g.files, name) }
	cmd := m.command("serve", m.dir(), "--http", "none", "--wire", m.service(), "--cert", file("cert"), "--key", file("key"),
		"--token-file", file("token"))
	if m.g.flags != nil {
		cmd.Args = append(cmd.Args, m.g.flags(m)...)
	}
	if m.files > 0 { // a Go program raises its soft limit, so the hard one has to be low before it starts
		limited := exec.Command("prlimit", append([]string{fmt.Sprint("--nofile=", m.files)}, cmd.Args...)...)
		limited.Env = cmd.Env
		cmd = limited
	}
	cmd.Stderr = m.log
	if err := m.space.start(cmd); err != nil {
		return err
	}
	ended := make(chan struct{})
	m.cmd, m.ended = cmd, ended
	go func() {
		err := cmd.Wait()
		close(ended)
		time.Sleep(300 * time.Millisecond) // as who watches services does
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.off || m.ended != ended {
			return
		}
		m.ends++
		fmt.Fprintf(m.log, "ended by itself: %v\n", err)
		if err := m.serve(); err != nil {
			fmt.Fprintln(m.log, "not started again:", err)
		}
	}()
	return nil
}

// kill ends the process, and leaves it off.
func (m *machine) kill() {
	m.signal(unix.SIGKILL)
	m.mu.Lock()
	m.off = true
	ended, watch := m.ended, m.watch
	m.watch = nil
	m.mu.Unlock()
	if ended != nil {
		<-ended
	}
	if watch != nil {
		_ = watch.Close()
	}
}

// stop asks the process to end, and leaves it off.
func (m *machine) stop() {
	m.mu.Lock()
	m.off = true
	ended := m.ended
	m.mu.Unlock()
	defer unless(time.Minute, func() {
		m.g.t.Errorf("machine %d doesn't stop", m.space.id)
		m.signal(unix.SIGKILL)
	})()
	m.signal(unix.SIGTERM)
	<-ended
}

func (m *machine) signal(s os.Signal) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.cmd != nil {
		if s == unix.SIGKILL {
			m.off = true
		}
		_ = m.cmd.Process.Signal(s)
	}
}

// connect returns a client in a name space, of one machine or of all.
func (g *group) connect(ctx context.Context, from byte, to ...*machine) (*client.Client, error) {
	var addresses []string
	for _, m := range to {
		addresses = append(addresses, m.service())
	}
	return client.Dial(ctx, strings.Join(addresses, ","), client.Options{Token: g.token, TLS: g.tls,
		Dial: g.net.space(g.t, from).dial})
}

// ask returns what a machine knows of the cluster.
func (m *machine) ask() (*protocol.Cluster, error) {
	m.mu.Lock()
	off, c := m.off, m.watch
	m.watch = nil // others make one of their own meanwhile
	m.mu.Unlock()
	if off {
		return nil, errors.New("it is off")
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	if c == nil {
		var err error
		if c, err = m.g.connect(ctx, watcher, m); err != nil {
			return nil, err
		}
	}
	now, err := c.Cluster(ctx)
	m.mu.Lock()
	if err == nil && m.watch == nil && !m.off {
		m.watch, c = c, nil
	}
	m.mu.Unlock()
	if c != nil {
		_ = c.Close()
	}
	return now, err
}

// manage has the cluster make a change.
func (g *group) manage(do protocol.Change) error {
	return g.withClient(func(ctx context.Context, c *client.Client) error {
		_, err := c.Manage(ctx, do)
		return err
	})
}

// create creates a stream of orders.
func (g *group) create(name string, capacity int) error {
	return g.withClient(func(ctx context.Context, c *client.Client) error {
		return c.Store().Create(ctx, name, store.Config{Schema: orders, Capacity: capacity})
	})
}

func (g *group) seal(name string) error {
	return g.withClient(func(ctx context.Context, c *client.Client) error { return seal(ctx, c.Store(), name) })
}

func seal(ctx context.Context, db *store.Store, name string) error {
	s, err := db.Open(ctx, name, store.OpenOptions{})
	if err == nil {
		_, err = s.Seal(ctx)
	}
	return err
}

func (g *group) withClient(f func(context.Context, *client.Client) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	c, err := g.connect(ctx, watcher, g.machines...)
	if err != nil {
		return err
	}
	defer c.Close()
	return f(ctx, c)
}

// leader returns the machine that leads, and what it knows.
func (g *group) leader() (leader *machine, now *protocol.Cluster) {
	g.t.Helper()
	g.eventually("a node leads", func() error {
		leader, now = nil, nil
		known, errs := make([]*protocol.Cluster, len(g.machines)), make([]error, len(g.machines))
		var asking sync.WaitGroup
		for i, m := range g.machines {
			asking.Go(func() { known[i], errs[i] = m.ask() })
		}
		asking.Wait()
		for i, c := range known {
			if c != nil && c.Leader == c.Node && (now == nil || c.Term > now.Term) {
				leader, now = g.machines[i], c
			}
		}
		if leader == nil {
			return errors.Join(append(errs, errors.New("nobody leads"))...)
		}
		return nil
	})
	return leader, now
}

// well waits until all machines vote, answer, and have nearly all. There may be members besides: a
// node whose join failed when its leader died is one, and never comes.
func (g *group) well() {
	g.t.Helper()
	g.eventually("the cluster gets well", func() error {
		_, now := g.leader()
		up := make(map[string]bool)
		for _, m := range now.Members {
			state, lag := now.State(m)
			up[m.Address] = up[m.Address] || m.Voter && state == "up" && lag <= 200
		}
		for _, m := range g.machines {
			if !up[m.space.host()+":7482"] {
				return fmt.Errorf("machine %d doesn't vote: %+v", m.space.id, now.Members)
			}
		}
		return nil
	})
}
