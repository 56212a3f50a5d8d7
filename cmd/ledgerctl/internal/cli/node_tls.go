package cli

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"slices"

	"example.com/ledger/cluster"
)

// nodeTLS is what the files of --node-ca, --node-cert and --node-key held when they were read.
type nodeTLS struct {
	config   *tls.Config
	problem  error // why other nodes will probably reject the certificate
	damage   error // not nil if some of the authorities could not be read
	outdated error // see checkDates
}

func (f *nodeFlags) readTLS() (nodeTLS, error) {
	nodes, whole, err := readAuthorities(f.ca)
	if err != nil {
		return nodeTLS{}, err
	}
	own, err := tls.LoadX509KeyPair(f.cert, f.key)
	if err != nil {
		return nodeTLS{}, fmt.Errorf("certificate %s with key %s: %w", f.cert, f.key, err)
	}
	config := &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{own},
		RootCAs: nodes.pool, ClientCAs: nodes.pool, ClientAuth: tls.RequireAndVerifyClientCert}
	read := nodeTLS{config: config, problem: cluster.CheckTLS(config, f.address())}
	read.outdated = cmp.Or(checkChainDates(f.cert, own), nodes.checkDates(f.ca))
	if !whole {
		read.damage = fmt.Errorf("%s has a corrupt certificate", f.ca)
	}
	return read, nil
}

// A bundle has the certificates of authorities. A pool cannot list them.
type bundle struct {
	pool         *x509.CertPool
	certificates []*x509.Certificate
}

// readAuthorities reads a bundle of certificates. whole is false if some of them are damaged.
func readAuthorities(path string) (_ *bundle, whole bool, _ error) {
	rest, err := os.ReadFile(path)
	if err != nil {
		return nil, false, err
	}
	b, begun := &bundle{pool: x509.NewCertPool()}, bytes.Count(rest, []byte("-----BEGIN CERTIFICATE-----"))
	for block, rest := pem.Decode(rest); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && block.Type == "CERTIFICATE" {
			b.pool.AddCert(c)
			b.certificates = append(b.certificates, c)
		}
	}
	if len(b.certificates) == 0 {
		return nil, false, fmt.Errorf("%s has no certificate", path)
	}
	return b, len(b.certificates) >= begun, nil
}

// reloadNode reads the node's certificate, key and authorities again. After an error the old ones
// stay in use.
func (s *service) reloadNode() error {
	f := &s.f.node
	if s.node == nil || f.loaded.config == nil {
		return nil
	}
	next, err := f.readTLS()
	if err == nil {
		err = cmp.Or(next.damage, next.outdated) // a half-written bundle must not drop an authority
	}
	if err == nil && f.loaded.problem == nil {
		err = next.problem
	}
	if err != nil {
		return fmt.Errorf("the node keeps its old certificate and authorities: %w", err)
	}
	if next.problem != nil {
		s.log.Warn("other nodes will probably reject the node certificate", "file", f.cert, "err", next.problem)
	}
	old, now := f.loaded.config, next.config
	if old.RootCAs.Equal(now.RootCAs) &&
		slices.EqualFunc(old.Certificates[0].Certificate, now.Certificates[0].Certificate, bytes.Equal) {
		return nil // keep the connections
	}
	if err := s.node.SetTLS(now); err != nil {
		return err
	}
	f.loaded = next
	s.log.Info("node certificate and authorities replaced", "expires", s.node.Status().CertExpiry)
	return nil
}
