package transport

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"example.com/ledger/internal/base/wait"
)

// ErrDuplicate means that another process is running as this node.
var ErrDuplicate = errors.New("transport: another process is running as this node")

const (
	probeTimeout = time.Second
	searchEvery  = 500 * time.Millisecond
)

// A Link is the state of the outgoing connection to a node.
type Link struct {
	Address   string
	Connected bool
	Err       error // why the last attempt to connect failed; nil while connected
}

// Link returns the state of the connection to a node.
func (t *Transport) Link(node uint64) Link {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.peers[node]; p != nil {
		return Link{Address: p.address, Connected: p.connected, Err: p.err}
	}
	return Link{}
}

// Self returns this node's identity.
func (t *Transport) Self() Identity { return t.self }

// setLink records the outcome of an attempt to connect, or the end of a connection.
func (t *Transport) setLink(p *peer, to *Identity, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p.connected, p.err = to != nil, err
	if to != nil {
		p.incarnation = to.Incarnation
	}
}

// probe returns the identity of the node at an address. Releases that do not send one yield a zero Identity.
func (t *Transport) probe(ctx context.Context, address string, to uint64, timeout time.Duration) (answer, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	c, err := t.connect(ctx, address, to, kindProbe)
	if err != nil {
		return answer{}, err
	}
	_ = c.Close()
	return c.answer, nil
}

// RunsTwice reports whether a different process answers as the node id at an address.
func (t *Transport) RunsTwice(id Identity, address string) bool {
	a, err := t.probe(t.ctx, address, id.Node, probeTimeout)
	return err == nil && a.Node.Node == id.Node && a.Node.Incarnation != id.Incarnation
}

// duplicate reports whether id is a second process of a node whose first one is still running.
func (t *Transport) duplicate(id Identity) bool {
	t.mu.Lock()
	p, known := t.peers[id.Node], t.heard[id.Node]
	suspect := p != nil && known.Incarnation != id.Incarnation &&
		(p.address != id.Address || p.connected && p.incarnation != id.Incarnation)
	t.mu.Unlock()
	return suspect && t.RunsTwice(id, p.address)
}

// learn takes a node's address from the node itself, which knows better than the cluster's log: the
// log cannot change until the nodes reach each other. A node that is back is connected to at once.
func (t *Transport) learn(id Identity) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p, known := t.peers[id.Node], t.heard[id.Node]
	if id.Address == "" || id.Node == t.self.Node {
		return
	}
	t.heard[id.Node] = id
	switch {
	case p == nil, known != id && p.address != id.Address:
		t.replacePeer(id.Node, id.Address)
	case known != id && p.connected && p.incarnation != 0 && p.incarnation != id.Incarnation:
		// The connection leads to a process that vanished. Its host name may resolve differently now.
		t.replacePeer(id.Node, p.address)
	default:
		signal(p.data.up)
		signal(p.urgent.up)
	}
}

// connectedPeers returns the addresses at which this node currently reaches others.
func (t *Transport) connectedPeers() map[uint64]string {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := make(map[uint64]string)
	for node, p := range t.peers {
		if p.connected {
			all[node] = p.address
		}
	}
	return all
}

// search looks for nodes that cannot be reached, until Close.
func (t *Transport) search() {
	for wait.Sleep(t.ctx, searchEvery) == nil {
		asked := t.candidates()
		told := t.ask(asked)
		t.ask(slices.DeleteFunc(told, func(a string) bool { return slices.Contains(asked, a) }))
	}
}

// candidates returns the addresses worth asking, or none if all nodes are connected.
func (t *Transport) candidates() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	all, missing := slices.Clone(t.config.Seeds), len(t.peers) == 0
	for node, p := range t.peers {
		if !p.connected {
			missing = true
			all = append(all, t.logged[node])
		}
		all = append(all, p.address)
	}
	if !missing {
		return nil
	}
	if previous := t.logged[t.self.Node]; previous != t.self.Address {
		all = append(all, previous) // two nodes may have swapped addresses
	}
	return all
}

// ask probes addresses and connects to the missing nodes that it finds there. It returns where
// those who answered reach the other missing nodes.
func (t *Transport) ask(addresses []string) (told []string) {
	addresses = slices.Compact(slices.Sorted(slices.Values(addresses)))
	answers := make([]answer, len(addresses))
	var probes sync.WaitGroup
	for i, address := range addresses {
		if address != "" {
			probes.Go(func() { answers[i] = t.visit(address) })
		}
	}
	probes.Wait()
	found := t.connectedPeers()
	found[t.self.Node] = t.self.Address
	for _, a := range answers {
		maps.DeleteFunc(a.Peers, func(node uint64, _ string) bool { return found[node] != "" })
		told = slices.AppendSeq(told, maps.Values(a.Peers))
	}
	return told
}

// visit probes one address.
func (t *Transport) visit(address string) answer {
	a, err := t.probe(t.ctx, address, 0, helloTimeout)
	switch id := a.Node; {
	case err != nil && t.ctx.Err() == nil && slices.Contains(t.config.Seeds, address):
		t.config.Failed(address, false, err)
	case id.Node != 0 && !t.config.Removed(id.Node) && !t.Link(id.Node).Connected:
		t.learn(id)
	}
	return a
}
