package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/remote/address"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/tier"
)

// nodeFlags are how a cluster's node reaches the others.
type nodeFlags struct {
	listen, ca, cert, key string
	advertise             string // to other nodes
	service               string
	peers                 []string
	loaded                nodeTLS
	election              *flagValue[time.Duration] // nil but for serve
}

func (f *nodeFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.listen, "node", "", "listen `address` for Raft traffic between nodes: HOST:PORT")
	flags.StringVar(&f.advertise, "node-advertise", "", "`address` to advertise to other nodes (--node)")
	flags.StringVar(&f.ca, "node-ca", "", "PEM `file` with the CA for node certificates; it must sign no others")
	flags.StringVar(&f.cert, "node-cert", "", "PEM `file` with this node's certificate")
	flags.StringVar(&f.key, "node-key", "", "PEM `file` with the certificate's private key")
}

// addServe adds what only a node that runs needs.
func (f *nodeFlags) addServe(flags *pflag.FlagSet) {
	flags.StringVar(&f.service, "advertise", "", "`address` to advertise to clients (--wire)")
	flags.StringSliceVar(&f.peers, "node-peers", nil,
		"new `addresses` of other nodes, needed if all addresses have changed")
	f.election = &flagValue[time.Duration]{name: "duration", parse: parseElectionTimeout}
	flags.Var(f.election, "election-timeout",
		"time without a leader heartbeat before a follower starts an election (300ms)")
}

// anySet reports whether one of the flags was given.
func (f *nodeFlags) anySet() bool {
	hasTimeout := f.election != nil && f.election.set()
	return hasTimeout || len(f.peers) > 0 || f.listen+f.ca+f.cert+f.key+f.service+f.advertise != ""
}

func parseElectionTimeout(s string) (time.Duration, error) {
	d, err := units.ParseDuration(s)
	if err == nil && (d < cluster.ElectionTimeoutMin || d > cluster.ElectionTimeoutMax) {
		err = fmt.Errorf("%s is not between %v and %v", s, cluster.ElectionTimeoutMin, cluster.ElectionTimeoutMax)
	}
	return d, err
}

// options checks the flags. Who reaches a node can change its streams, so that an address
// beyond this machine needs certificates.
func (f *nodeFlags) options() (cluster.Options, error) {
	o := cluster.Options{Listen: f.listen, Advertise: f.advertise, Service: f.service, Peers: f.peers}
	if f.election != nil {
		o.ElectionTimeout = f.election.v
	}
	if err := f.checkAddresses(); err != nil {
		return o, err
	}
	local, err := address.IsLocal(f.listen)
	switch {
	case err != nil:
		return o, usagef("--node: %w", err)
	case f.ca == "" && f.cert == "" && f.key == "":
		if !local {
			return o, usagef("--node %s: other machines can reach it, so it needs --node-ca, --node-cert and --node-key", f.listen)
		}
		return o, nil
	case f.ca == "" || f.cert == "" || f.key == "":
		return o, usagef("--node-ca, --node-cert and --node-key must be given together")
	}
	f.loaded, err = f.readTLS()
	o.TLS = f.loaded.config
	return o, err
}

// openNode goes on with the cluster's node in root. It returns nil if there is none.
func (s *service) openNode(root string) (*cluster.Node, error) {
	address, err := cluster.Address(root)
	if errors.Is(err, cluster.ErrNoCluster) && s.f.node.listen == "" || s.f.readOnly && err == nil {
		if s.f.node.anySet() {
			s.log.Warn("this server is not a cluster node: --node, --node-ca, --node-cert, --node-key, " +
				"--node-advertise, --node-peers, --advertise and --election-timeout do not apply; " +
				"with --node, a server refuses to start without its node")
		}
		return nil, nil
	}
	if err != nil {
		return nil, &hintedError{err,
			"ledgerctl cluster create creates a cluster, and ledgerctl cluster join adds a node; " +
				"after the loss of a node's disk, join with --replace"}
	}
	f := &s.f.node
	if err := f.resume(root, address, s.f.wire); err != nil {
		return nil, err
	}
	o, err := f.options()
	if err != nil {
		return nil, err
	}
	o.Logger, o.Tier = s.log, tier.ServeCluster(tier.Options{Logger: s.log})
	o.Evidence = s.evidenceOptions()
	if err := s.startDespite(f.loaded.outdated); err != nil {
		return nil, err
	}
	if f.loaded.problem != nil {
		s.log.Warn("other nodes will probably reject the node certificate", "file", f.cert, "err", f.loaded.problem)
	}
	if f.loaded.damage != nil {
		s.log.Warn("the node trusts only some of its authorities", "err", f.loaded.damage)
	}
	if s.f.check {
		return nil, nil
	}
	return cluster.Open(root, o)
}

// nodeDone is closed when the node can't go on. It is nil without one.
func (s *service) nodeDone() <-chan struct{} {
	if s.node == nil {
		return nil
	}
	return s.node.Done()
}

// handOver lets another node lead before this one ends, so that nobody waits for an election.
func (s *service) handOver(ctx context.Context) {
	if s.node == nil || !s.node.Leader().Here {
		return
	}
	if err := s.node.Transfer(ctx, 0); err != nil && !errors.Is(err, cluster.ErrMember) {
		s.log.Warn("leadership transfer failed", "err", err)
	}
}

// closeStreams closes all streams, and then the node that writes them.
func (s *service) closeStreams() error {
	err := s.registry.Close()
	if s.node != nil {
		err = errors.Join(err, s.node.Close())
	}
	return err
}
