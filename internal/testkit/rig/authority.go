package rig

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"time"
)

// An Authority signs certificates for 127.0.0.1.
type Authority struct {
	PEM []byte // its own certificate

	own *x509.Certificate
	key *ecdsa.PrivateKey
}

// NewAuthority returns one that is valid for some days.
func NewAuthority(name string, days int) (*Authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	c := template(name, days)
	c.IsCA, c.BasicConstraintsValid, c.KeyUsage = true, true, x509.KeyUsageCertSign
	signed, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	if err != nil {
		return nil, err
	}
	own, err := x509.ParseCertificate(signed)
	return &Authority{encode("CERTIFICATE", signed), own, key}, err
}

// Issue writes a certificate for servers and clients to path.pem, and its new key to path.key.
func (a *Authority) Issue(path string, days int) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	c := template("ledger", days)
	c.IPAddresses = []net.IP{net.IPv4(127, 0, 0, 1)}
	signed, err := x509.CreateCertificate(rand.Reader, c, a.own, key.Public(), a.key)
	if err != nil {
		return err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(path+".pem", encode("CERTIFICATE", signed), 0o600),
		os.WriteFile(path+".key", encode("PRIVATE KEY", private), 0o600))
}

func template(name string, days int) *x509.Certificate {
	return &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-time.Hour),
		NotAfter: time.Now().AddDate(0, 0, days)}
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}
