//go:build faultfs && linux

package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// A network joins network name spaces, each of which stands for a machine. Their packets all go
// through this process, which loses, delays and repeats what it is told to.
type network struct {
	mu     sync.Mutex
	rng    *rand.Rand
	spaces map[byte]*space
	cut    map[[2]byte]bool // from, to
	delay  time.Duration    // most packets take less
	loss   float64
	repeat float64
}

// A space is a network name space with the address 10.77.0.id. It ends with the process.
type space struct {
	id   byte
	net  *network
	fd   int         // of the name space
	tun  *os.File    // the packets that it sends and gets
	work chan func() // runs inside
}

const packetMax = 16 << 10

func newNetwork(t *testing.T) *network {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("not run: network name spaces need root")
	}
	if _, err := os.Stat("/dev/net/tun"); err != nil {
		t.Skipf("not run: %v", err)
	}
	n := &network{rng: rand.New(rand.NewPCG(*seed, 1)), spaces: make(map[byte]*space)}
	return n
}

// end ends all spaces, and the processes in them.
func (n *network) end() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, s := range n.spaces {
		_ = s.tun.Close()
		_ = unix.Close(s.fd)
		close(s.work)
	}
	n.spaces = nil
}

// space returns the one with an id, and makes it if it isn't there.
func (n *network) space(t *testing.T, id byte) *space {
	t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	if s := n.spaces[id]; s != nil {
		return s
	}
	s := &space{id: id, net: n, work: make(chan func())}
	made := make(chan error)
	go func() {
		runtime.LockOSThread() // for good: the thread is in the name space, and ends with this goroutine
		err := s.enter()
		made <- err
		if err != nil {
			return
		}
		for do := range s.work {
			do()
		}
	}()
	if err := <-made; err != nil {
		t.Skipf("not run: no network name space: %v", err)
	}
	n.spaces[id] = s
	go s.forward()
	return s
}

// enter takes this thread into a new name space, and gives that its devices.
func (s *space) enter() (err error) {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return err
	}
	if s.fd, err = unix.Open("/proc/thread-self/ns/net", unix.O_RDONLY|unix.O_CLOEXEC, 0); err != nil {
		return err
	}
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	device, err := unix.NewIfreq("wire0")
	if err != nil {
		return err
	}
	device.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, device); err != nil {
		return fmt.Errorf("TUNSETIFF: %w", err)
	}
	s.tun = os.NewFile(uintptr(fd), "/dev/net/tun")
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	for _, step := range []struct {
		device string
		call   uint
		set    func(*unix.Ifreq) error
	}{
		{"wire0", unix.SIOCSIFADDR, func(r *unix.Ifreq) error { return r.SetInet4Addr([]byte{10, 77, 0, s.id}) }},
		{"wire0", unix.SIOCSIFNETMASK, func(r *unix.Ifreq) error { return r.SetInet4Addr([]byte{255, 255, 255, 0}) }},
		{"wire0", unix.SIOCSIFMTU, func(r *unix.Ifreq) error { r.SetUint32(packetMax); return nil }},
		{"wire0", unix.SIOCSIFFLAGS, func(r *unix.Ifreq) error { r.SetUint16(unix.IFF_UP | unix.IFF_RUNNING); return nil }},
		{"lo", unix.SIOCSIFFLAGS, func(r *unix.Ifreq) error { r.SetUint16(unix.IFF_UP | unix.IFF_RUNNING); return nil }},
	} {
		r, err := unix.NewIfreq(step.device)
		if err == nil {
			err = step.set(r)
		}
		if err == nil {
			err = unix.IoctlIfreq(socket, step.call, r)
		}
		if err != nil {
			return fmt.Errorf("%s, call %#x: %w", step.device, step.call, err)
		}
	}
	return nil
}

// host is the address without a port.
func (s *space) host() string { return fmt.Sprintf("10.77.0.%d", s.id) }

// forward takes the packets that the space sends where they are to go.
func (s *space) forward() {
	packet := make([]byte, packetMax)
	for {
		n, err := s.tun.Read(packet)
		if err != nil {
			return
		}
		if p := packet[:n]; n >= 20 && p[0]>>4 == 4 {
			s.net.send(p[15], p[19], p)
		}
	}
}

// send delivers a packet as often, and as late, as the network does now.
func (n *network) send(from, to byte, p []byte) {
	n.mu.Lock()
	s, times, delays := n.spaces[to], 1, [2]time.Duration{}
	if s == nil || n.cut[[2]byte{from, to}] || n.rng.Float64() < n.loss {
		times = 0
	} else if n.rng.Float64() < n.repeat {
		times = 2
	}
	if n.delay > 0 {
		for i := range delays {
			delays[i] = rand.N(n.delay)
		}
	}
	n.mu.Unlock()
	for i := range times {
		if delays[i] == 0 {
			_, _ = s.tun.Write(p)
			continue
		}
		late := append([]byte(nil), p...)
		time.AfterFunc(delays[i], func() { _, _ = s.tun.Write(late) })
	}
}

// set changes the network. What it was before counts no more.
func (n *network) set(cut map[[2]byte]bool, delay time.Duration, loss, repeat float64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut, n.delay, n.loss, n.repeat = cut, delay, loss, repeat
}

// heal makes the network whole and quick.
func (n *network) heal() { n.set(nil, 0, 0, 0) }

// others returns the addresses of all spaces but one.
func (n *network) others(id byte) (ids []byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for other := range n.spaces {
		if other != id {
			ids = append(ids, other)
		}
	}
	return ids
}

// apart is a partition into sides, which don't hear each other.
func apart(sides ...[]byte) map[[2]byte]bool {
	cut := make(map[[2]byte]bool)
	for i, a := range sides {
		for _, b := range sides[i+1:] {
			for _, x := range a {
				for _, y := range b {
					cut[[2]byte{x, y}], cut[[2]byte{y, x}] = true, true
				}
			}
		}
	}
	return cut
}

// start starts a process inside, which ends with the space.
func (s *space) start(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &unix.SysProcAttr{Pdeathsig: unix.SIGKILL}
	return s.do(cmd.Start)
}

// do calls f inside.
func (s *space) do(f func() error) error {
	done := make(chan error)
	s.work <- func() { done <- f() }
	return <-done
}

// dial connects from inside.
func (s *space) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // for good: see space
		if err = unix.Setns(s.fd, unix.CLONE_NEWNET); err == nil {
			conn, err = new(net.Dialer).DialContext(ctx, network, address)
		}
	}()
	<-done
	return conn, err
}
