package cli

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/cluster"
)

func TestDamagedAuthorityStartsButDoesNotReload(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	public, private, err := ed25519.GenerateKey(rand.Reader)
	must(err)
	cert, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	must(err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	must(err)
	var text []byte
	for _, block := range []*pem.Block{{Type: "CERTIFICATE", Bytes: cert}, {Type: "PRIVATE KEY", Bytes: key}} {
		text = append(text, pem.EncodeToMemory(block)...)
	}
	path := filepath.Join(t.TempDir(), "all.pem")
	must(os.WriteFile(path, append(text, "-----BEGIN CERTIFICATE-----\nMIIB"...), 0o600))

	s := &service{f: new(serveFlags), node: new(cluster.Node)}
	s.f.node = nodeFlags{listen: "127.0.0.1:7482", ca: path, cert: path, key: path}
	o, err := s.f.node.options()
	must(err)
	if o.TLS == nil || s.f.node.loaded.damage == nil {
		t.Errorf("TLS is %v, and the damage is %v", o.TLS, s.f.node.loaded.damage)
	}
	if err := s.reloadNode(); err == nil || !strings.Contains(err.Error(), "has a corrupt certificate") {
		t.Errorf("reload: %v", err)
	}
}
