package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/base/raftfiles"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

// The test binary is also the broker, so that it can be killed.
func TestMain(m *testing.M) {
	raftfiles.UseSmall()
	if os.Getenv("BE_THE_BROKER") != "" {
		main()
		return
	}
	m.Run()
}

// startCluster returns the location of three nodes. The first has the directory first.
func startCluster(t *testing.T, first string) string {
	var addresses, members []string
	for i := range 3 {
		root, l := t.TempDir(), must(net.Listen("tcp", "127.0.0.1:0"))
		o := cluster.Options{Listener: must(net.Listen("tcp", "127.0.0.1:0")), Service: l.Addr().String(),
			Logger: slog.New(slog.DiscardHandler)}
		var node *cluster.Node
		if i == 0 {
			root = first
			node = must(cluster.Create(root, o))
			must(node.Lead(t.Context()))
		} else {
			node = must(cluster.Join(t.Context(), root, cluster.JoinOptions{Members: members}, o))
		}
		registry := must(server.OpenRegistry(root, server.RegistryOptions{Node: node}))
		s := server.New(registry, server.Options{Access: server.TokenAccess("secret")})
		go func() { _ = s.Serve(l) }() // a failure shows in the requests
		t.Cleanup(func() {
			check(s.Shutdown(context.Background()))
			check(registry.Close())
			check(node.Close())
		})
		addresses, members = append(addresses, o.Service), append(members, o.Listener.Addr().String())
	}
	return "ledger://" + strings.Join(addresses, ",")
}

// day returns orders, and the fills that a broker that is never killed would make.
func day(n int) (input []byte, fills []Fill, positions map[string]int64) {
	rng, positions := rand.New(rand.NewPCG(1, 2)), map[string]int64{}
	for i := range n {
		o := Order{TS: time.Unix(1_790_000_000, int64(i)).UTC(), ClOrdID: fmt.Sprintf("DESK-%06d", i),
			Account: fmt.Sprint("acct-", rng.IntN(5)), Sym: fmt.Sprint("SYM", rng.IntN(4)),
			Px: json.Number(fmt.Sprintf("%d.%04d", rng.IntN(500), rng.IntN(10000))), Qty: rng.Int64N(200) - 100,
			Line: uint64(i + 1)}
		input = append(append(input, must(json.Marshal(o))...), '\n')
		positions[o.Account+" "+o.Sym] += o.Qty
		fills = append(fills, Fill{o, "X-" + o.ClOrdID, positions[o.Account+" "+o.Sym]})
	}
	return input, fills, positions
}

func TestKilledBrokerFillsEachOrderOnce(t *testing.T) {
	longtest.Slow(t)
	token := filepath.Join(t.TempDir(), "token")
	check(server.SaveToken(token, "secret"))
	t.Setenv("LEDGER_TOKEN_FILE", token)
	input, want, positions := day(3000)
	lines := bytes.SplitAfter(input, []byte("\n"))
	for kind, location := range map[string]string{"directory": t.TempDir(), "cluster": startCluster(t, t.TempDir())} {
		t.Run(kind, func(t *testing.T) {
			snapshots := t.TempDir()
			run := func(orders int, limit time.Duration) (string, error) {
				ctx, cancel := context.WithTimeout(t.Context(), limit)
				defer cancel()
				cmd := exec.CommandContext(ctx, os.Args[0], location, snapshots)
				cmd.Env = append(os.Environ(), "BE_THE_BROKER=1")
				cmd.Stdin = bytes.NewReader(bytes.Join(lines[:orders], nil))
				out, err := cmd.CombinedOutput()
				return string(out), err
			}
			began := time.Now()
			if out, err := run(100, poll.Patience); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			whole := time.Since(began)
			for i := 0; i < 20; i += longtest.Short(7, 1) { // the kills are spread over a run, and some come too late
				out, _ := run(140*(i+1), whole*time.Duration(i+2)/12)
				if out != "" && !strings.HasPrefix(out, "map[") {
					t.Fatalf("run %d: %s", i, out)
				}
			}
			for range 2 {
				if out, err := run(len(want), poll.Patience); err != nil || out != fmt.Sprintln(positions) {
					t.Fatalf("%v: %s", err, out)
				}
			}
			expectFills(t, location, want)
		})
	}
}

func TestRejectedOrderRepeatsNoOther(t *testing.T) {
	input, want, _ := day(3)
	input = bytes.Replace(input, []byte("DESK-000000"), bytes.Repeat([]byte("X"), 25), 1)
	location := t.TempDir()
	for range 2 {
		cmd := exec.CommandContext(t.Context(), os.Args[0], location)
		cmd.Env, cmd.Stdin = append(os.Environ(), "BE_THE_BROKER=1"), bytes.NewReader(input)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	positions := Positions{}
	expectFills(t, location, positions.Apply(&want[2].Order, positions.Apply(&want[1].Order, nil)))
}

func expectFills(t *testing.T, location string, want []Fill) {
	db := must(connect.Open(t.Context(), location, connect.Options{}))
	defer func() { check(db.Close()) }()
	var got []Fill
	for batch, err := range must(store.Ensure[Fill](t.Context(), db, "fills", store.Config{})).Scan(t.Context(),
		store.ScanRequest{}) {
		got = append(got, must(batch, err)...)
	}
	if len(got) != len(want) {
		t.Fatalf("%d fills, want %d", len(got), len(want))
	}
	for i := range want {
		if got[i] != want[i] {
			t.Fatalf("fill %d is %v, want %v", i, got[i], want[i])
		}
	}
}
