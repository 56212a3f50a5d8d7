//go:build linux

package main

import (
	"bufio"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/poll"
)

// A peer is a venue that sends exactly the messages of a test.
type peer struct {
	*rig
	conn net.Conn
	in   *bufio.Reader
}

// logOn begins a session on conn, and closes it after the test.
func (r *rig) logOn(conn net.Conn) *peer {
	r.Cleanup(func() { _ = conn.Close() })
	must(0, conn.SetDeadline(time.Now().Add(poll.Patience)))
	p := &peer{r, conn, bufio.NewReader(conn)}
	if !r.accepts {
		p.expect("35=A")
	}
	p.write("A", 1, "98=0|108=3600")
	if r.accepts {
		p.expect("35=A")
	}
	return p
}

func (r *rig) address() string { return fmt.Sprint("127.0.0.1:", r.port) }

func (p *peer) write(kind string, number int, body string) {
	now := time.Now().UTC().Format("20060102-15:04:05")
	text := fixlog.Message(p.version, fmt.Sprintf("35=%s|34=%d|49=VENUE|52=%s|56=DESK|%s", kind, number, now, body))
	must(p.conn.Write([]byte(strings.TrimSuffix(text, "\n"))))
}

// expect reads up to a field.
func (p *peer) expect(field string) {
	p.Helper()
	for {
		got, err := p.in.ReadString('\x01')
		if err != nil {
			p.Fatalf("no %s: %v", field, err)
		}
		if got == field+"\x01" {
			return
		}
	}
}

const resent = "43=Y|122=20200101-00:00:00|"

// The venue has only stored message 2, because it was still waiting for the Logon.
func TestReportDuringLogon(t *testing.T) {
	r := newRig(t, true)
	r.startCopy()
	p := r.logOn(must(new(net.Dialer).DialContext(t.Context(), "tcp", r.address())))
	p.expect("35=1")
	p.write("0", 3, "112=logon")
	p.expect("7=2")
	p.write("8", 2, resent+fill(1))
	r.awaitStored(1)
}

func TestMessageThatTheEngineCannotParse(t *testing.T) {
	r := newRig(t, true)
	r.startCopy()
	p := r.logOn(must(new(net.Dialer).DialContext(t.Context(), "tcp", r.address())))
	report := fill(1) + "|354=3|355=a|b"
	p.write("8", 2, report)
	p.write("8", 3, fill(2))
	p.expect("7=2")
	p.write("8", 2, resent+report)
	if code := r.copy.exitCode(); code != 1 || r.copy.count("cannot parse") != 1 || len(r.stored()) > 0 {
		t.Errorf("exit code %d", code)
	}
}

// certify returns the settings of both sides for TLS with one certificate, which is its own CA.
func (r *rig) certify() (settings string, config *tls.Config) {
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{{127, 0, 0, 1}}}
	certificate := must(x509.CreateCertificate(rand.Reader, template, template, public, private))
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
	keyBlock := &pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(private))}
	text = append(text, pem.EncodeToMemory(keyBlock)...)
	file := filepath.Join(r.dir, "tls.pem")
	must(0, os.WriteFile(file, text, 0o600))
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(text)
	settings = fmt.Sprintf("SocketCertificateFile=%s\nSocketPrivateKeyFile=%[1]s\nSocketCAFile=%[1]s\n", file)
	return settings, &tls.Config{Certificates: []tls.Certificate{must(tls.X509KeyPair(text, text))}, RootCAs: pool,
		ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert}
}

// The settings are in the section SESSION, where quickfixgo's acceptor does not look for them.
func TestTLS(t *testing.T) {
	for _, accepts := range []bool{true, false} {
		t.Run(fmt.Sprint("accepts=", accepts), func(t *testing.T) {
			r := newRig(t, accepts)
			settings, config := r.certify()
			file := r.settings("DESK", "VENUE", accepts)
			must(0, os.WriteFile(file, append(must(os.ReadFile(file)), settings...), 0o600))
			r.copy = start(t, os.Args[0], file, r.location)
			r.copy.await("started")
			var conn net.Conn
			if accepts {
				conn = must((&tls.Dialer{Config: config}).DialContext(t.Context(), "tcp", r.address()))
			} else {
				listener := must(new(net.ListenConfig).Listen(t.Context(), "tcp", r.address()))
				defer func() { _ = listener.Close() }()
				must(0, listener.(*net.TCPListener).SetDeadline(time.Now().Add(poll.Patience)))
				conn = tls.Server(must(listener.Accept()), config)
			}
			r.logOn(conn).write("8", 2, fill(1))
			r.awaitStored(1)
		})
	}
}
