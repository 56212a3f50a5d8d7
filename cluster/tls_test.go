package cluster

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
)

// issue returns a certificate for 127.0.0.1, or an authority if ca is nil.
func issue(t *testing.T, ca *tls.Certificate, change func(*x509.Certificate)) *tls.Certificate {
	t.Helper()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	c := &x509.Certificate{NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: ca == nil, BasicConstraintsValid: true}
	c.Subject.CommonName = randomID()
	if change != nil {
		change(c)
	}
	if ca == nil {
		ca = &tls.Certificate{Leaf: c, PrivateKey: private}
	}
	der, err := x509.CreateCertificate(rand.Reader, c, ca.Leaf, public, ca.PrivateKey)
	if err == nil {
		c, err = x509.ParseCertificate(der)
	}
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private, Leaf: c}
}

func trusting(own *tls.Certificate, authorities ...*tls.Certificate) *tls.Config {
	pool := x509.NewCertPool()
	for _, ca := range authorities {
		pool.AddCert(ca.Leaf)
	}
	return &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{*own}, RootCAs: pool,
		ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert}
}

// A logText collects what a node logs.
type logText struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logText) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *logText) has(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Contains(l.text.String(), text)
}

func (l *logText) logger() *slog.Logger { return slog.New(slog.NewTextHandler(l, nil)) }

func TestTLSFailuresAreReported(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	ca := issue(t, nil, nil)
	good := trusting(issue(t, ca, nil), ca)
	with := func(change func(*x509.Certificate)) *tls.Config { return trusting(issue(t, ca, change), ca) }
	only := func(usage x509.ExtKeyUsage) *tls.Config {
		return with(func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{usage} })
	}
	for name, c := range map[string]struct {
		others, bad *tls.Config
		reason      string
	}{
		"authority":     {good, trusting(issue(t, issue(t, nil, nil), nil), ca), "unknown authority"},
		"expired":       {good, with(func(c *x509.Certificate) { c.NotAfter = c.NotBefore }), "expired"},
		"name":          {good, with(func(c *x509.Certificate) { c.IPAddresses = nil }), "IP SANs"},
		"no clientAuth": {good, only(x509.ExtKeyUsageServerAuth), "key usage"},
		"no serverAuth": {good, only(x509.ExtKeyUsageClientAuth), "key usage"},
		"no TLS":        {good, nil, "this node uses TLS and the other node does not"},
		"only TLS":      {nil, good, "the other node uses TLS and this node does not"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var first, second logText
			b := newBenchWith(t, 1, nil, func(o *Options) { o.TLS, o.Logger = c.others, first.logger() })
			b.o.Logger = second.logger()
			b.learner()
			b.stop(1)
			b.o.TLS = c.bad
			b.start(1)
			b.await("both nodes report it", func() bool {
				return first.has(c.reason) && first.has("peer unreachable") && second.has(ErrTLS.Error()) &&
					b.nodes[0].Status().TLSFailures > 0 && b.nodes[1].Status().TLSFailures > 0
			})
			b.await("the status has it", func() bool {
				s := b.nodes[0].Status()
				return !s.Members[1].Active && (s.Members[1].Err != nil || s.Refused != nil)
			})
			if c.others != nil && c.bad != nil {
				b.is(CheckTLS(c.bad, b.addr[1]), ErrTLS)
			}
			b.stop(1)
			o := b.o
			o.Listen = "127.0.0.1:0"
			_, err := Join(b.ctx, t.TempDir(), JoinOptions{Members: b.addr[:1]}, o)
			b.is(err, ErrTLS)

			b.o.TLS = c.others
			b.start(1)
			b.await("the recovery is logged", func() bool { return first.has("peer recovered") })
			s := b.nodes[0].Status()
			b.equal(first.has("leader elected") && s.LeaderChanges > 0 && s.PeersLost > 0, true)
		})
	}
}

func TestAuthorityRotates(t *testing.T) {
	t.Parallel()
	old := issue(t, nil, nil)
	next := issue(t, nil, func(c *x509.Certificate) { c.NotAfter = time.Now().Add(30 * time.Minute) })
	before, after := issue(t, old, nil), issue(t, next, nil)
	b := newOrdersBench(t, 3, func(o *Options) { o.TLS = trusting(before, old) })
	for i, step := range []*tls.Config{trusting(before, old, next), trusting(after, old, next), trusting(after, next)} {
		for _, n := range b.nodes {
			b.ok(n.SetTLS(step))
		}
		b.append("orders", uint64(2+i), records(70+i, 1))
	}
	b.check("orders", 73)
	b.equal(b.nodes[0].Status().CertExpiry.Unix(), next.Leaf.NotAfter.Unix())

	b.ok(b.nodes[0].SetTLS(trusting(before, old, next)))
	b.await("the old authority is refused", func() bool {
		return !slices.ContainsFunc(b.nodes[0].Status().Members[1:], func(m MemberStatus) bool { return m.Err == nil })
	})
	b.is(b.nodes[0].SetTLS(nil), ErrOption)
}

func TestLogIsRateLimited(t *testing.T) {
	t.Parallel()
	var v events
	logged := 0
	for range 3 {
		for i := range 2 * subjectsMax {
			if v.due(strings.Repeat("x", i)) {
				logged++
			}
		}
	}
	if logged != subjectsMax {
		t.Errorf("%d lines, want %d", logged, subjectsMax)
	}
}

func TestJoinWithSeparateServerCertificate(t *testing.T) {
	t.Parallel()
	ca := issue(t, nil, nil)
	server := trusting(issue(t, ca, nil), ca)
	b := newBenchWith(t, 1, nil, func(o *Options) { o.TLS = server })
	b.o.TLS = trusting(issue(t, ca, func(c *x509.Certificate) { c.IPAddresses = nil }), ca)
	b.o.TLS.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return server, nil }
	b.learner()
	b.await("the leader reaches it", func() bool { return b.nodes[0].Status().Members[1].Active })
}
