//go:build unix

package cli

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/ports"
	"example.com/ledger/internal/testkit/rig"
)

// datedFiles makes a directory the working one. It has the authorities ca.pem and old-ca.pem, both in both-ca.pem, and
// the certificates good.pem and old.pem. The old ones have expired.
func datedFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	valid, err := rig.NewAuthority("valid", 9)
	must(err)
	expired, err := rig.NewAuthority("expired", -1)
	must(err)
	must(valid.Issue("good", 9))
	must(valid.Issue("old", -1))
	must(os.WriteFile("ca.pem", valid.PEM, 0o600))
	must(os.WriteFile("old-ca.pem", expired.PEM, 0o600))
	must(os.WriteFile("both-ca.pem", slices.Concat(expired.PEM, valid.PEM), 0o600))
	must(os.Mkdir("data", 0o700))
}

func TestCheckRefusesExpiredCertificates(t *testing.T) {
	datedFiles(t)
	node := ports.Reserve(t)
	try := func(line string) (code int, said string) {
		var out strings.Builder
		code = Run(t.Context(), strings.Fields(line), os.Stdin, &out, &out)
		return code, out.String()
	}
	if code, said := try("cluster create node --node " + node); code != 0 {
		t.Fatal(said)
	}
	for flags, refused := range map[string]string{
		"data --cert good.pem --key good.key --client-ca both-ca.pem":         "",
		"data --cert old.pem --key old.key":                                   "old.pem",
		"data --cert good.pem --key good.key --client-ca old-ca.pem":          "old-ca.pem",
		"node --node-cert good.pem --node-key good.key --node-ca both-ca.pem": "",
		"node --node-cert old.pem --node-key old.key --node-ca ca.pem":        "old.pem",
		"node --node-cert good.pem --node-key good.key --node-ca old-ca.pem":  "old-ca.pem",
	} {
		code, said := try("serve --check " + flags)
		named := strings.Contains(said, refused+": the certificate") && strings.Contains(said, "expired at")
		if want := refused != ""; (code != 0) != want || named != want {
			t.Errorf("%s: exit code %d: %s", flags, code, said)
		}
	}
}

func TestOnlyANeededCertificateOfAChainMustBeValid(t *testing.T) {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	issue := func(subject, issuer string, days int) []byte {
		c := &x509.Certificate{Subject: pkix.Name{CommonName: subject}, NotAfter: time.Now().AddDate(0, 0, days),
			IsCA: true, BasicConstraintsValid: true}
		parent := &x509.Certificate{Subject: pkix.Name{CommonName: issuer}}
		der, err := x509.CreateCertificate(rand.Reader, c, parent, public, private)
		if err != nil {
			t.Fatal(err)
		}
		return der
	}
	leaf, valid, expired := issue("server", "middle", 9), issue("middle", "root", 9), issue("middle", "root", -1)
	for name, c := range map[string]struct {
		rest    [][]byte
		refused bool
	}{
		"an expired issuer":              {[][]byte{expired}, true},
		"a renewed issuer beside it":     {[][]byte{expired, valid}, false},
		"an expired cross-signed root":   {[][]byte{valid, issue("root", "old root", -1)}, false},
		"an expired certificate of none": {[][]byte{issue("other", "root", -1)}, false},
	} {
		err := checkChainDates("chain.pem", tls.Certificate{Certificate: append([][]byte{leaf}, c.rest...)})
		if (err != nil) != c.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Each reload is refused, also if the server has started with a certificate that was no better.
func TestReloadKeepsCertificates(t *testing.T) {
	datedFiles(t)
	for _, first := range []string{"good", "old"} {
		var log strings.Builder
		f := &serveFlags{cert: first + ".pem", key: first + ".key", clientCA: "ca.pem", signing: new(signingFlags)}
		f.node = nodeFlags{listen: "127.0.0.1:1", ca: "ca.pem", cert: f.cert, key: f.key}
		s := &service{f: f, node: new(cluster.Node), log: slog.New(slog.NewTextHandler(&log, nil))}
		if _, err := f.node.options(); err != nil {
			t.Fatal(err)
		}
		if err := s.loadTLS(); err != nil || strings.Contains(log.String(), "level=ERROR") != (first == "old") {
			t.Fatalf("a start with %s: %v: %s", first, err, &log)
		}
		log.Reset()
		own, clients, node := s.cert.Load(), s.clientCAs.Load(), f.node.loaded.config
		f.cert, f.key, f.clientCA = "old.pem", "old.key", "old-ca.pem"
		f.node.cert, f.node.key = f.cert, f.key
		s.reload()
		if s.cert.Load() != own || s.clientCAs.Load() != clients || f.node.loaded.config != node {
			t.Errorf("after %s, an expired certificate is in use", first)
		}
		said := log.String()
		if strings.Count(said, "level=ERROR") != 3 || strings.Count(said, "expired at") != 3 {
			t.Errorf("after %s, the log has %s", first, said)
		}
	}
}

func TestExpiredSpareCertificateHasNoMetric(t *testing.T) {
	datedFiles(t)
	for file, want := range map[string]string{"both-ca.pem": "valid", "old-ca.pem": "expired"} {
		authorities, _, err := readAuthorities(file)
		if err != nil {
			t.Fatal(err)
		}
		s := &service{f: &serveFlags{}}
		s.clientCAs.Store(authorities)
		if got := s.certificates()["client-ca"]; len(got) != 1 || got[0].Subject.CommonName != want {
			t.Errorf("%s: %d certificates have a metric, want only %q", file, len(got), want)
		}
	}
}
