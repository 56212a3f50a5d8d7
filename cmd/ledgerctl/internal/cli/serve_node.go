package cli

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/address"
	"example.com/ledger/internal/units"
)

// nodeFlags are how a cluster's node reaches the others.
type nodeFlags struct {
	listen, ca, cert, key string
	service               string
	election              *flagValue[time.Duration] // nil but for serve
}

func (f *nodeFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.listen, "node", "", "`address` for the cluster's other nodes: HOST:PORT")
	flags.StringVar(&f.ca, "node-ca", "", "`file` of who signs nodes' certificates, and nobody else's")
	flags.StringVar(&f.cert, "node-cert", "", "`file` of this node's certificate, in PEM")
	flags.StringVar(&f.key, "node-key", "", "`file` of its key")
}

// addServe adds what only a node that runs needs.
func (f *nodeFlags) addServe(flags *pflag.FlagSet) {
	flags.StringVar(&f.service, "advertise", "", "`address` by which clients reach this node (--wire)")
	f.election = &flagValue[time.Duration]{name: "duration", parse: parseElectionTimeout}
	flags.Var(f.election, "election-timeout", "another node leads when the one that does is silent for so long (300ms)")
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
	o := cluster.Options{Listen: f.listen, Service: f.service}
	if f.election != nil {
		o.ElectionTimeout = f.election.v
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
		return o, usagef("--node-ca, --node-cert and --node-key go together")
	}
	pem, err := os.ReadFile(f.ca)
	if err != nil {
		return o, err
	}
	nodes := x509.NewCertPool()
	if !nodes.AppendCertsFromPEM(pem) {
		return o, fmt.Errorf("%s has no certificate", f.ca)
	}
	own, err := tls.LoadX509KeyPair(f.cert, f.key)
	if err != nil {
		return o, fmt.Errorf("certificate: %w", err)
	}
	o.TLS = &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{own},
		RootCAs: nodes, ClientCAs: nodes, ClientAuth: tls.RequireAndVerifyClientCert}
	return o, nil
}

// openNode goes on with the cluster's node in root. It returns nil if there is none.
func (s *service) openNode(root string) (*cluster.Node, error) {
	address, err := cluster.Address(root)
	if errors.Is(err, cluster.ErrNoCluster) && s.f.node.listen == "" || s.f.readOnly && err == nil {
		f := s.f.node
		if f.listen+f.ca+f.cert+f.key+f.service != "" || f.election != nil && f.election.set() {
			s.log.Warn("this server is not a cluster node: --node, --node-ca, --node-cert, --node-key, " +
				"--advertise and --election-timeout do not apply")
		}
		return nil, nil
	}
	if err != nil {
		return nil, &hintedError{err, "ledgerctl cluster create begins a cluster, and ledgerctl cluster join adds a node"}
	}
	f := s.f.node
	if f.listen == "" {
		f.listen = address
	}
	if f.service == "" && !off(s.f.wire) && !strings.HasSuffix(s.f.wire, ":0") {
		f.service = s.f.wire
	}
	o, err := f.options()
	if err != nil {
		return nil, err
	}
	o.Logger = s.log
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
		s.log.Warn("no other node leads yet", "err", err)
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
