package cluster

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"time"
)

// SetTLS replaces Options.TLS and reopens all connections to other nodes with the new configuration.
// Errors: ErrOption if config is nil or the node was opened without TLS.
func (n *Node) SetTLS(config *tls.Config) error {
	if config == nil || n.o.TLS == nil {
		return fmt.Errorf("%w: TLS cannot be turned on or off while the node runs", ErrOption)
	}
	n.noteExpiry(config)
	n.net.SetTLS(config)
	return nil
}

// CheckTLS returns ErrTLS with the reason if a node that trusts the same authorities would reject the
// first of config.Certificates, either as a client or as the server at address (HOST:PORT).
func CheckTLS(config *tls.Config, address string) error {
	chain := chainOf(config)
	if len(chain) == 0 {
		return nil
	}
	if _, err := verify(chain, config.RootCAs, x509.ExtKeyUsageAny, time.Now()); err != nil {
		return fmt.Errorf("%w: this node's certificate: %w", ErrTLS, err)
	}
	if _, err := verify(chain, config.RootCAs, x509.ExtKeyUsageClientAuth, time.Now()); err != nil {
		return fmt.Errorf("%w: this node's certificate needs the key usage clientAuth: %w", ErrTLS, err)
	}
	return checkServing(config, address)
}

// checkServing finds the faults that show only when other nodes connect to this one.
func checkServing(config *tls.Config, address string) error {
	chain := chainOf(config)
	if len(chain) == 0 || config.InsecureSkipVerify {
		return nil
	}
	if len(config.Certificates) > 1 || config.GetCertificate != nil || config.GetConfigForClient != nil {
		return nil // the node may serve with another certificate
	}
	host := config.ServerName
	if host == "" {
		host, _, _ = net.SplitHostPort(address)
	}
	if err := chain[0].VerifyHostname(host); err != nil {
		return fmt.Errorf("%w: this node's certificate does not cover its address %s: %w", ErrTLS, address, err)
	}
	_, err := verify(chain, config.RootCAs, x509.ExtKeyUsageServerAuth, time.Now())
	if bad, ok := errors.AsType[x509.CertificateInvalidError](err); ok && bad.Reason == x509.IncompatibleUsage {
		return fmt.Errorf("%w: this node's certificate needs the key usage serverAuth: %w", ErrTLS, err)
	}
	return nil
}

// chainOf returns the node's certificate and its intermediates, or nil if config does not list them.
func chainOf(config *tls.Config) (chain []*x509.Certificate) {
	if config == nil || len(config.Certificates) == 0 {
		return nil
	}
	for _, der := range config.Certificates[0].Certificate {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil
		}
		chain = append(chain, c)
	}
	return chain
}

func verify(chain []*x509.Certificate, roots *x509.CertPool, usage x509.ExtKeyUsage,
	at time.Time) ([][]*x509.Certificate, error) {
	intermediates := x509.NewCertPool()
	for _, c := range chain[1:] {
		intermediates.AddCert(c)
	}
	return chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates, CurrentTime: at,
		KeyUsages: []x509.ExtKeyUsage{usage}})
}

// noteExpiry records when the node's certificate, or an authority that it depends on, expires.
func (n *Node) noteExpiry(config *tls.Config) {
	var expiry int64
	if chain := chainOf(config); len(chain) > 0 {
		verified, err := verify(chain, config.RootCAs, x509.ExtKeyUsageAny, time.Now())
		if err != nil { // it may have expired already
			verified, err = verify(chain, config.RootCAs, x509.ExtKeyUsageAny, chain[0].NotBefore)
		}
		if err != nil {
			verified = [][]*x509.Certificate{chain}
		}
		for _, path := range verified {
			end := path[0].NotAfter.Unix()
			for _, c := range path {
				end = min(end, c.NotAfter.Unix())
			}
			expiry = max(expiry, end)
		}
	}
	n.expiry.Store(expiry)
}
