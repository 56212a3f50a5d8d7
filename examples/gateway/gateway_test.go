//go:build unix

package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const (
	token    = "secret"
	gateways = 8
	orders   = 600
)

// TestMain lets the test's own binary be the server and the gateways, so that they can
// be killed.
func TestMain(m *testing.M) {
	switch role, address, _ := strings.Cut(os.Getenv("GATEWAY_TEST"), " "); role {
	case "server":
		fmt.Fprintln(os.Stderr, serve(address))
		os.Exit(1)
	case "gateway":
		main()
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// serve serves the streams of a socket's directory until the process is killed.
func serve(socket string) error {
	r, err := server.OpenRegistry(filepath.Dir(socket), server.RegistryOptions{})
	if err != nil {
		return err
	}
	if err := os.Remove(socket); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	l, err := net.Listen("unix", socket)
	if err != nil {
		return err
	}
	return server.New(r, server.Options{Access: server.TokenAccess(token)}).Serve(l)
}

// start runs this binary in a role.
func start(t *testing.T, role string, args ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], args...)
	cmd.Env = append(os.Environ(), "GATEWAY_TEST="+role)
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	return cmd
}

func kill(cmd *exec.Cmd) {
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
}

// TestKills: gateways send orders over the network, and one program tails, while the
// server and gateways are killed at random. No order is lost, none is there twice, and
// the tail had what the stream has.
func TestKills(t *testing.T) {
	t.Setenv("LEDGER_TOKEN", token)
	root, err := os.MkdirTemp("", "g") // short: a socket's path has at most 100 bytes or so
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(root) })
	st, err := stream.Create(filepath.Join(root, "orders"), stream.Options{Schema: Orders(), Capacity: 256})
	if err != nil {
		t.Fatal(err)
	}
	if err := st.Close(); err != nil {
		t.Fatal(err)
	}
	socket := filepath.Join(root, "socket")
	host := start(t, "server "+socket)
	t.Cleanup(func() { kill(host) })

	c, err := dial(t.Context(), "unix:"+socket)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	s, err := c.Store().Open(t.Context(), "orders", store.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	restart := make([]chan struct{}, gateways) // kills the gateway, which starts again
	for id := range restart {
		restart[id] = make(chan struct{}, gateways*orders)
		all.Go(func() { supervise(t, socket, id, restart[id]) })
	}
	defer all.Wait()

	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	next, kills := make([]uint64, gateways), 0
	var tailed []byte
	for step, err := range s.Scan(t.Context(), store.ScanRequest{Follow: true}) {
		before := len(tailed)
		if err == nil {
			tailed, err = step.AppendRows(tailed)
		}
		if err != nil {
			t.Fatal(err)
		}
		for rec := range slices.Chunk(tailed[before:], s.Schema().Width()) {
			id, order := s.Schema().Uint(rec, 0), s.Schema().Uint(rec, 1)
			if next[id]++; order != next[id] {
				t.Fatalf("order %d of gateway %d came where %d was due", order, id, next[id])
			}
		}
		if end := len(tailed) / s.Schema().Width(); end == gateways*orders {
			break
		} else if end > kills*gateways*orders/10 { // nine times, as the stream grows
			kills++
			restart[random.IntN(gateways)] <- struct{}{}
			if kills%3 == 0 {
				kill(host)
				host = start(t, "server "+socket)
			}
		}
	}
	if kills < 2 {
		t.Errorf("only %d kills", kills)
	}
	var stored []byte
	for step, err := range s.Scan(t.Context(), store.ScanRequest{}) {
		if err == nil {
			stored, err = step.AppendRows(stored)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if !slices.Equal(stored, tailed) {
		t.Errorf("the tail had %d bytes, and the stream has %d others", len(tailed), len(stored))
	}
}

// supervise runs a gateway until it has sent all its orders.
func supervise(t *testing.T, socket string, id int, restart <-chan struct{}) {
	for {
		cmd := start(t, "gateway", "unix:"+socket, "orders", fmt.Sprint(id), fmt.Sprint(orders))
		done := make(chan error, 1)
		go func() { done <- cmd.Wait() }()
		select {
		case err := <-done:
			if err != nil && t.Context().Err() == nil {
				t.Errorf("gateway %d: %v", id, err)
			}
			return
		case <-restart:
			_ = cmd.Process.Kill()
			<-done
		}
	}
}
