package address

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"

	"example.com/ledger/client"
)

// follow returns a function that reads a file each time, whatever the working directory is by then. It repeats
// its last result for a pipe, and for a file that has been deleted.
func follow[T any](file string, read func(string) (T, error)) func() (T, error) {
	absolute, _ := filepath.Abs(file) // without it, the file counts as deleted
	var last *T
	return func() (T, error) {
		if last != nil && !isRegular(file) {
			return *last, nil
		}
		next, err := read(file)
		if err == nil {
			last, file = &next, absolute
		}
		return next, err
	}
}

func isRegular(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode().IsRegular()
}

// TLSFiles names a client's PEM files. Each may be empty.
type TLSFiles struct{ CA, Cert, Key string }

// Credentials returns a function for client.Options.Credentials that reads the files.
func (f TLSFiles) Credentials(token string) func() (client.Credentials, error) {
	readCA, readCert, readKey := follow(f.CA, readAuthorities), follow(f.Cert, os.ReadFile), follow(f.Key, os.ReadFile)
	return func() (c client.Credentials, err error) {
		c = client.Credentials{Tokens: []string{token}, TLS: &tls.Config{MinVersion: tls.VersionTLS13}}
		if f.CA != "" {
			c.TLS.RootCAs, err = readCA()
			if err != nil {
				return c, fmt.Errorf("ca: %w", err)
			}
		}
		if f.Cert != "" || f.Key != "" {
			own, err := readKeyPair(readCert, readKey)
			if err != nil {
				return c, fmt.Errorf("cert and key: %w", err)
			}
			c.TLS.Certificates = []tls.Certificate{own}
		}
		return c, nil
	}
}

func readAuthorities(file string) (*x509.CertPool, error) {
	pem, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s has no certificate", file)
	}
	return pool, nil
}

func readKeyPair(readCert, readKey func() ([]byte, error)) (tls.Certificate, error) {
	cert, err := readCert()
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := readKey()
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(cert, key)
}
