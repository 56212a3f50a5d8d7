package cli

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"time"
)

// issuerSkew is how far the clock of a certificate's issuer may be ahead. Refusing such a renewal would let the old
// certificate expire.
const issuerSkew = 5 * time.Minute

// checkDates fails if a certificate from a file has expired, or is not valid yet.
func checkDates(file string, c *x509.Certificate) error {
	switch now := time.Now(); {
	case now.After(c.NotAfter):
		return fmt.Errorf("%s: the certificate %q expired at %s", file, c.Subject, c.NotAfter.Format(time.RFC3339))
	case now.Add(issuerSkew).Before(c.NotBefore):
		return fmt.Errorf("%s: the certificate %q is not valid before %s", file, c.Subject,
			c.NotBefore.Format(time.RFC3339))
	}
	return nil
}

// checkChainDates is checkDates for a certificate and the intermediates that name its issuer, of which one must be
// valid. Any other certificate of the chain may be a spare: only the peer knows which authorities it trusts.
func checkChainDates(file string, own tls.Certificate) error {
	leaf, err := x509.ParseCertificate(own.Certificate[0])
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	if err := checkDates(file, leaf); err != nil {
		return err
	}
	var issuers bundle
	for _, der := range own.Certificate[1:] {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			continue // the peer decides whether it needs this one
		}
		isRoot := bytes.Equal(c.RawSubject, c.RawIssuer) // the peer uses its own copy
		if !isRoot && bytes.Equal(c.RawSubject, leaf.RawIssuer) {
			issuers.certificates = append(issuers.certificates, c)
		}
	}
	return issuers.checkDates(file)
}

// checkDates fails if none of the authorities is valid. A bundle may keep an expired one beside its successor.
func (b *bundle) checkDates(file string) (err error) {
	for _, c := range b.certificates {
		if err = checkDates(file, c); err == nil {
			break
		}
	}
	return err
}

// startDespite takes the result of checkDates at startup. Only --check fails: a server that does start still applies
// retention and uploads, and takes a new certificate with SIGHUP.
func (s *service) startDespite(outdated error) error {
	if outdated == nil || s.f.check {
		return outdated
	}
	s.log.Error("connections will fail until the certificate is replaced", "err", outdated)
	return nil
}
