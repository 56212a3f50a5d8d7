//go:build unix

package clients

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// These scenarios are about connections and the identity of streams.

func ensure(s *suite) {
	st := s.server()
	a := s.client(st.location)
	a.expect(a.ask("ensure", a.newHandle(), "orders", tradeSchema), "error mismatch")
	st.create("scaled", strings.Replace(orderSchema, "px:i64:2", "px:i64:4", 1), store.Config{})
	a.expect(a.ask("ensure", a.newHandle(), "scaled", orderSchema), "error mismatch")

	created := a.open("ensure", "new", orderSchema)
	a.ends(a.open("scan", created, `where=sym == "ACME"`)) // the field is declared before it has a string
	a.append(created, order(1, "ACME"))
	a.scans(a.open("ensure", "new", orderSchema), order(1, "ACME"))
	st.same(st.stored("new", orderSchema), numbered(0, []record{order(1, "ACME")}))
}

// A handle keeps its version, also across a reconnect.
func schemaChange(s *suite) {
	const reference = "123e4567-e89b-12d3-a456-426614174000"
	st := s.server()
	a := s.client(st.location)
	old := a.orders()
	producer, follower := a.producer(old, 0), a.open("scan", old, "follow=1")
	a.expect(a.deliver(producer, order(0, "ACME")), "ok")
	a.reads(follower, 0, order(0, "ACME"))
	st.withStream("orders", func(ctx context.Context, stored *store.Stream) error {
		_, err := stored.Alter(ctx, stream.Change{Schema: &schema.Change{
			Widen:  []schema.Field{{Name: "sym", Kind: schema.U32}},
			Rename: []schema.Rename{{From: "sym", To: "symbol"}},
			Add:    []schema.NewField{{Field: schema.Field{Name: "reference_at_the_venue", Kind: schema.UUID}}},
		}})
		return err
	})
	later := a.open("ensure", "orders", laterSchema)
	a.append(later, append(order(1, "BOLT"), reference))
	st.proxy.cut(faults{})
	a.expect(a.deliver(producer, order(2, "CRUX")), "ok")
	a.append(later, append(order(3, "ACME"), reference))

	a.reads(follower, 1, order(1, "BOLT"), order(2, "CRUX"), order(3, "ACME"))
	a.scans(a.orders(), order(0, "ACME"), order(1, "BOLT"), order(2, "CRUX"), order(3, "ACME"))
	a.scans(later, append(order(0, "ACME"), ""), append(order(1, "BOLT"), reference),
		append(order(2, "CRUX"), ""), append(order(3, "ACME"), reference))
}

func replacedStream(s *suite) {
	st := s.server()
	a := s.client(st.location)
	handle := a.orders()
	producer := a.producer(handle, 0)
	a.expect(a.deliver(producer, order(0, "")), "ok")
	st.proxy.cut(faults{refuse: true})
	st.with(func(ctx context.Context, db *store.Store) error { return db.Remove(ctx, "orders") })
	st.create("orders", orderSchema, store.Config{})
	st.proxy.set(faults{})
	a.expect(a.deliver(producer, order(1, "")), "error changed")
	a.expect(a.ask(batch("append", handle, order(2, ""))...), "error changed")
	st.holds()
}

func roles(s *suite) {
	st := s.server()
	st.add(order(0, "ACME"))
	a, timeout := s.start(), milliseconds(patience())
	a.expect(a.ask("connect", st.location, "wrong", timeout, ""), "error access")

	a.ok("connect", st.location, readToken, timeout, "")
	handle := a.orders()
	a.scans(handle, order(0, "ACME"))
	a.expect(a.ask(batch("append", handle, order(1, ""))...), "error access refused")

	a.ok("connect", st.location, appendToken, timeout, "")
	a.expect(a.deliver(a.producer(a.orders(), 0), order(1, "BOLT")), "ok")
	st.holds(order(0, "ACME"), order(1, "BOLT"))
}

// certificate writes a certificate that is its own authority, and another file that also has its key.
func (s *suite) certificate(ip net.IP) (ca, withKey string) {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	c := &x509.Certificate{Subject: pkix.Name{CommonName: "server"}, IPAddresses: []net.IP{ip},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature}
	signed := must(x509.CreateCertificate(rand.Reader, c, c, key.Public(), key))
	public := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})
	private := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(key))})
	ca, withKey = filepath.Join(s.TempDir(), "ca.pem"), filepath.Join(s.TempDir(), "key.pem")
	s.check(os.WriteFile(ca, public, 0o600))
	s.check(os.WriteFile(withKey, slices.Concat(public, private), 0o600))
	return ca, withKey
}

func overTLS(s *suite) {
	n, a, timeout := s.newNode(), s.start(), milliseconds(patience())
	location := "ledger://" + n.settings.Address
	var misnamed, ca string
	misnamed, n.settings.Key = s.certificate(net.IPv4(127, 0, 0, 2))
	n.serve()
	a.expect(a.ask("connect", location, adminToken, timeout, misnamed), "error")
	n.kill()
	ca, n.settings.Key = s.certificate(net.IPv4(127, 0, 0, 1))
	n.serve()
	a.expect(a.ask("connect", location, adminToken, timeout, misnamed), "error")
	a.ok("connect", location, adminToken, timeout, ca)
	a.roundTrip()
}

func overUnixSocket(s *suite) {
	n := s.newNode()
	n.settings.Address = filepath.Join(must(os.MkdirTemp(scratch, "")), "s") // a test's directory may be too long
	n.serve()
	s.client("ledger+unix://" + n.settings.Address).roundTrip()
}

// roundTrip appends and reads more than a record of TLS holds.
func (a *adapter) roundTrip() {
	a.Helper()
	handle := a.orders()
	a.append(handle, orders(0, 1000)...)
	a.scans(handle, orders(0, 1000)...)
}

// While the adapter waits for a command, the client's caller is busy.
func pings(s *suite) {
	st := s.server()
	a := s.client(st.location)
	handle := a.orders()
	a.expect(a.deliver(a.producer(handle, 0), order(0, "")), "ok")
	a.reads(a.open("scan", handle, "follow=1"), 0, order(0, ""))
	sent := st.proxy.ping()
	if sent == 0 {
		s.Fatal("the client has no connection")
	}
	st.proxy.await("a Pong on each connection", func() bool { return st.proxy.pongs >= sent })
}

func oldServer(s *suite) {
	st := s.server()
	st.proxy.set(faults{oldWelcome: true})
	a := s.start()
	r := a.ask("connect", st.location, adminToken, milliseconds(patience()), "")
	if r.status != "error" || !strings.Contains(r.String(), "upgrade") {
		s.Fatalf("got %v, want an error that says to upgrade", r)
	}
}
