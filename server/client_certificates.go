package server

import (
	"crypto/x509"
	"fmt"
	"time"

	"example.com/ledger/wire"
)

// A clientCertificate is a connection's credential.
type clientCertificate struct {
	chain []*x509.Certificate
	shown time.Time
}

// RestrictClientCAs accepts only client certificates of these authorities as credentials, and ends the connections
// that have shown any other. It replaces an earlier restriction, and nil lifts it. The handshake must still verify each
// certificate: see Options.TLS.
func (s *Server) RestrictClientCAs(authorities *x509.CertPool) {
	s.clientCAs.Store(authorities)
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.conns {
		go func() { // closing a connection can wait for its client
			if err := c.checkAuthority(); err != nil {
				c.end(err)
			}
		}()
	}
}

// checkAuthority returns wire.ErrUnauthorized if the credential is a certificate whose authority has been removed.
func (c *conn) checkAuthority() error {
	own, authorities := c.certificate.Load(), c.server.clientCAs.Load()
	if own == nil || authorities == nil {
		return nil
	}
	intermediates := x509.NewCertPool()
	for _, certificate := range own.chain[1:] {
		intermediates.AddCert(certificate)
	}
	o := x509.VerifyOptions{Roots: authorities, Intermediates: intermediates, CurrentTime: own.shown,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	if _, err := own.chain[0].Verify(o); err != nil {
		return fmt.Errorf("%w: %w", wire.ErrUnauthorized, err)
	}
	return nil
}
