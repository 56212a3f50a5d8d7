//go:build unix

package clients

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/base/raftfiles"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

// serverSettings are the argument of a server's process. The last release's suite sends them too, so only add fields.
type serverSettings struct {
	Dir, Access string
	Address     string // HOST:PORT, or the path of a Unix socket
	Key         string // a PEM file with a certificate and its key, for TLS

	Peer   string // the node's own address in a cluster
	Member string // the node to join
	Opened bool   // the node has run before
}

// runServer serves until the end of its input. It responds to each line with the number of voters if it is a
// cluster's leader, and otherwise with 0.
func runServer(argument string) {
	var s serverSettings
	mustSucceed(json.Unmarshal([]byte(argument), &s))
	node := s.openNode()
	patient := stream.OpenOptions{WriteStallTimeout: poll.Patience}
	registry := must(server.OpenRegistry(s.Dir, server.RegistryOptions{Node: node, Stream: patient}))
	o := server.Options{Access: must(server.OpenAccess(s.Access))}
	if s.Key != "" {
		o.TLS = &tls.Config{Certificates: []tls.Certificate{must(tls.LoadX509KeyPair(s.Key, s.Key))}}
	}
	network := "tcp"
	if strings.HasPrefix(s.Address, "/") {
		network = "unix"
	}
	listener := must(net.Listen(network, s.Address))
	go func() { mustSucceed(server.New(registry, o).Serve(listener)) }()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fmt.Println(votersLed(node))
	}
}

func (s serverSettings) openNode() *cluster.Node {
	raftfiles.UseSmall()
	o := cluster.Options{Listen: s.Peer, Service: s.Address, Logger: slog.New(slog.DiscardHandler)}
	switch {
	case s.Peer == "":
		return nil
	case s.Opened:
		return must(cluster.Open(s.Dir, o))
	case s.Member != "":
		return must(cluster.Join(context.Background(), s.Dir, cluster.JoinOptions{Members: []string{s.Member}}, o))
	}
	node := must(cluster.Create(s.Dir, o))
	must(node.Lead(context.Background()))
	return node
}

func votersLed(node *cluster.Node) (voters int) {
	if node == nil || !node.Leader().Here {
		return 0
	}
	for _, m := range node.Status().Members {
		if m.Voter {
			voters++
		}
	}
	return voters
}
