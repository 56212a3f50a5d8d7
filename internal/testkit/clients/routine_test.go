//go:build unix

package clients

import (
	"net"
	"os"
	"strings"

	"example.com/ledger/internal/testkit/ports"
)

// These scenarios are about what an operator does to the servers of a running client.

// says fails unless the reply is an error with each of the texts.
func (a *adapter) says(r response, texts ...string) {
	a.Helper()
	for _, text := range texts {
		if r.status != "error" || !strings.Contains(r.String(), text) {
			a.Fatalf("got %v, want an error with %q", r, text)
		}
	}
}

// The first address has lost its disk, and runs as a standalone server.
func emptiedNode(s *suite) {
	emptied, member := s.newNode(), s.newNode()
	member.settings.Peer = ports.Reserve(s)
	emptied.serve()
	member.serve()
	location := "ledger://" + emptied.settings.Address + "," + ports.Reserve(s) + "," + member.settings.Address
	a := s.client(location)
	a.append(a.orders(), order(0, "ACME"))
	(&site{suite: s, nodes: []*node{member}}).holds(order(0, "ACME"))

	member.kill()
	a = s.start()
	a.says(a.ask("connect", location, adminToken, "1000", ""), "runs standalone")
}

// One of two standalone servers is used only if both respond: the other could be a node.
func standalonePair(s *suite) {
	first, second := s.newNode(), s.newNode()
	location := "ledger://" + first.settings.Address + "," + second.settings.Address
	second.serve()
	a := s.start()
	a.says(a.ask("connect", location, adminToken, "1000", ""), "runs standalone")

	first.serve()
	s.client(location).roundTrip()
}

// The leader has replaced a node, at an address that the client was not given.
func unlistedLeader(s *suite) {
	st := s.cluster()
	a := s.client(strings.Replace(st.location, st.leader().settings.Address, ports.Reserve(s), 1))
	handle := a.orders()
	a.append(handle, order(0, "ACME"))
	a.expect(a.deliver(a.producer(handle, 0), order(1, "BOLT")), "ok")
	st.holds(order(0, "ACME"), order(1, "BOLT"))
}

func renewedCertificate(s *suite) {
	n := s.newNode()
	renew := func() (ca string) {
		ca, n.settings.Key = s.certificate(net.IPv4(127, 0, 0, 1))
		n.serve()
		return ca
	}
	trusted, location := renew(), "ledger://"+n.settings.Address
	a := s.start()
	a.ok("connect", location, adminToken, milliseconds(patience()), trusted)
	producer := a.producer(a.orders(), 0)
	n.kill()
	s.check(os.WriteFile(trusted, nil, 0o600)) // as while it is being replaced
	n.serve()
	a.expect(a.deliver(producer, order(0, "")), "ok")

	n.kill()
	ca, key := s.certificate(net.IPv4(127, 0, 0, 1))
	s.check(os.Rename(ca, trusted))
	n.settings.Key = key
	n.serve()
	a.expect(a.deliver(producer, order(1, "")), "ok")

	other := s.newNode()
	other.settings.Key = key
	other.serve()
	absent := other.settings.Address
	a.ok("connect", location+","+absent, adminToken, "3000", trusted)
	handle := a.orders()
	other.kill()
	n.kill()
	renew()
	a.says(a.ask(batch("append", handle, order(2, ""))...), "certifica", n.settings.Address, absent)
}
