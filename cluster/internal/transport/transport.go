// Package transport carries a cluster's messages between its nodes, over TCP or TLS.
//
// Each node keeps two connections to each other one: elections and heartbeats have their own,
// so that neither much data nor a slow disk at the other end holds them up. Messages wait in
// bounded queues; what doesn't fit is dropped, as raft expects of a network. Requests, such as
// that for a file, have connections of their own, too.
//
// A connection begins with who speaks to whom: a node of another cluster, one that was removed,
// or one that meant somebody else is refused.
//
// No buffer is pooled or shared. Send encodes into memory that the queue owns, so the caller may
// reuse its message at once. Receive and Serve own what they are given and may keep it.
package transport

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"example.com/ledger/internal/base/descriptors/sockets"
	"example.com/ledger/internal/base/errno"
)

// Why a connection was refused.
var (
	// ErrRemoved: this node was removed from the cluster.
	ErrRemoved = errors.New("transport: this node was removed from the cluster")
	// ErrOther: the other end is not the node that was meant, or of another cluster.
	ErrOther = errors.New("transport: another node, or another cluster, answers there; " +
		"a node from before a restore must join again with an empty directory")
)

// An Identity is who a node is. A node that has yet to join has neither Cluster nor Node.
type Identity struct {
	Cluster     string `json:"cluster"`
	Node        uint64 `json:"node"`
	Address     string `json:"address"`     // where others reach it
	Incarnation uint64 `json:"incarnation"` // another one each time the node begins

	HasSecret bool `json:"-"` // of the caller of Config.Serve: it has proved the secret
}

// A Config is what a Transport works with. The functions are called from many goroutines.
type Config struct {
	Listener net.Listener
	TLS      *tls.Config // for both directions; nil for none
	// Secret is what both ends must have if there is no TLS; "" for none.
	Secret string
	// Offered is a secret that the node does not demand yet, because other members may lack it.
	Offered string
	// OfferInUse is called when another node has proved that it demands the offered secret. It calls RequireSecret.
	OfferInUse func()
	// FindSecret, if not nil, is asked for the secret of a member by a node that has yet to join. It returns "" if it
	// does not know the secret.
	FindSecret func(cluster string, node uint64) string

	// MessageBytesMax bounds a message, encoded: 64 MiB. A longer one ends its connection.
	MessageBytesMax int
	// Dial connects to an address; nil means TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Receive takes messages that came together, in order. With urgent it must not wait for a
	// disk.
	Receive func(messages []*pb.Message, urgent bool)
	// Serve answers a request: it writes the answer to w, or returns an error for the caller.
	Serve func(ctx context.Context, from Identity, request []byte, w io.Writer) error
	// Removed reports whether a node has left the cluster.
	Removed func(node uint64) bool
	// Lost is called when messages to a node were dropped; refused if nobody listens there
	// any more: its process is dead.
	Lost func(node uint64, refused bool)
	// Expelled is called when another node says that this one was removed.
	Expelled func()
	// Duplicate is called when another node says that a different process is running as this one.
	Duplicate func()
	// Failed is called when an incoming connection is refused, or an outgoing one to a seed fails.
	Failed func(address string, incoming bool, err error)
	// Seeds are addresses at which to look for nodes that cannot be reached.
	Seeds []string
}

// A Transport is a node's end of all connections.
type Transport struct {
	config Config
	ctx    context.Context
	stop   context.CancelFunc
	done   sync.WaitGroup
	retry  time.Duration // the first time after which a lost connection is tried again

	self    Identity
	tls     atomic.Pointer[tls.Config]
	secrets atomic.Pointer[secrets]

	mu     sync.Mutex
	peers  map[uint64]*peer
	logged map[uint64]string   // addresses from SetPeer
	heard  map[uint64]Identity // what nodes have said about themselves
	conns  map[net.Conn]bool   // accepted; false once the caller has proved the secret
}

// Start listens.
func Start(self Identity, config Config) *Transport {
	t := newTransport(self, config)
	t.done.Go(t.accept)
	t.done.Go(t.search)
	return t
}

func newTransport(self Identity, config Config) *Transport {
	t := &Transport{config: config, self: self, peers: make(map[uint64]*peer), conns: make(map[net.Conn]bool),
		retry: retryMin, logged: make(map[uint64]string), heard: make(map[uint64]Identity)}
	t.tls.Store(config.TLS)
	t.secrets.Store(&secrets{required: config.Secret, offered: config.Offered})
	if t.config.Failed == nil {
		t.config.Failed = func(string, bool, error) {}
	}
	t.ctx, t.stop = context.WithCancel(context.Background())
	if t.config.MessageBytesMax == 0 {
		t.config.MessageBytesMax = 64 << 20
	}
	if t.config.Dial == nil {
		t.config.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			var d net.Dialer
			return sockets.Open(func() (net.Conn, error) { return d.DialContext(ctx, "tcp", address) })
		}
	}
	return t
}

// SetPeer says where a node is according to the cluster's log; "" that it isn't one any more. An
// address that the node has given itself takes precedence.
func (t *Transport) SetPeer(node uint64, address string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.logged[node] = address
	if address == "" {
		delete(t.logged, node)
		delete(t.heard, node)
	}
	if _, heard := t.heard[node]; heard {
		return
	}
	if p := t.peers[node]; p == nil || p.address != address {
		t.replacePeer(node, address)
	}
}

// replacePeer ends the connections to a node and, unless address is "", opens new ones. Under mu.
func (t *Transport) replacePeer(node uint64, address string) {
	if node == t.self.Node || t.ctx.Err() != nil {
		return
	}
	if p := t.peers[node]; p != nil {
		p.stop()
		delete(t.peers, node)
	}
	if address != "" {
		t.peers[node] = t.startPeer(node, address)
	}
}

// Address returns where a node is, "" if that isn't known.
func (t *Transport) Address(node uint64) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.peers[node]; p != nil {
		return p.address
	}
	return ""
}

// Send sends a message, some time, or drops it. The message is encoded before it returns.
func (t *Transport) Send(m *pb.Message) {
	t.mu.Lock()
	p := t.peers[m.GetTo()]
	t.mu.Unlock()
	if p == nil {
		return
	}
	b := make([]byte, frameHead, frameHead+proto.Size(m))
	b, err := proto.MarshalOptions{}.MarshalAppend(b, m)
	if err != nil {
		return // raft's own messages can be encoded
	}
	if len(m.GetEntries()) > 0 {
		p.data.behind.Store(catchesUp(m))
	}
	p.queue(urgent(m.GetType())).put(sealFrame(b))
}

// catchesUp reports whether all entries of a message are committed, so that no append waits for them.
func catchesUp(m *pb.Message) bool { return m.GetIndex()+uint64(len(m.GetEntries())) <= m.GetCommit() }

// urgent reports whether a message is about who leads, and not data.
func urgent(t pb.MessageType) bool {
	switch t {
	case pb.MsgApp, pb.MsgAppResp, pb.MsgSnap:
		return false
	}
	return true
}

// Close ends all connections and waits for the functions of Config.
func (t *Transport) Close() error {
	t.mu.Lock()
	t.stop()
	for _, p := range t.peers {
		p.stop()
	}
	for c := range t.conns {
		_ = c.Close()
	}
	t.mu.Unlock()
	err := t.config.Listener.Close()
	t.done.Wait()
	return err
}

// A hello begins a connection; an answer follows.
type hello struct {
	Version int      `json:"version"`
	From    Identity `json:"from"`
	To      uint64   `json:"to"`   // 0: whoever is there
	Kind    string   `json:"kind"` // kindData, kindUrgent, kindRequest or kindProbe

	Nonce   string `json:"nonce,omitempty"`   // see secret.go
	Demands bool   `json:"demands,omitempty"` // the caller demands a secret
}

const (
	version     = 1
	kindData    = "data"
	kindUrgent  = "urgent"
	kindRequest = "request"
	kindProbe   = "probe" // ends after the answer
)

type answer struct {
	Refused string            `json:"refused,omitempty"`
	Node    Identity          `json:"node,omitzero"`   // who answers
	Peers   map[uint64]string `json:"peers,omitempty"` // for kindProbe: where it reaches other nodes

	Challenge *challenge `json:"challenge,omitempty"` // another answer follows
}

const (
	refusedRemoved   = "removed"
	refusedOther     = "other"
	refusedVersion   = "version"
	refusedTLS       = "only one of the nodes uses TLS"
	refusedDuplicate = "another process is running as this node"
)

// Times. A connection that is being opened, or is given data, and doesn't get on is dead.
const (
	helloTimeout = 5 * time.Second
	writeTimeout = 10 * time.Second
)

// An outgoing connection is one that the other node has accepted.
type outgoing struct {
	net.Conn
	r      *bufio.Reader
	answer answer
}

// connect opens a connection of some kind. A host name is resolved each time.
func (t *Transport) connect(ctx context.Context, address string, to uint64, kind string) (outgoing, error) {
	ctx, cancel := context.WithTimeout(ctx, helloTimeout)
	defer cancel()
	raw, err := t.config.Dial(ctx, address)
	if err != nil {
		return outgoing{}, err
	}
	keep := context.AfterFunc(ctx, func() { _ = raw.Close() })
	c := outgoing{Conn: t.secure(raw, address)}
	c.r = bufio.NewReaderSize(c.Conn, 64<<10)
	err = handshake(c.Conn)
	if err == nil {
		err = explainAlert(t.exchange(&c, hello{Version: version, From: t.self, To: to, Kind: kind}))
	}
	switch {
	case !keep():
		err = fmt.Errorf("%s does not answer: %w", address, ctx.Err())
	case errors.Is(err, io.EOF), errno.Is(err, syscall.ECONNRESET):
		err = fmt.Errorf("%s closed the connection; check that it is a node address and that both nodes "+
			"use TLS or neither: %w", address, err)
	}
	if err != nil {
		_ = raw.Close()
		return outgoing{}, err
	}
	return c, nil
}

func (t *Transport) exchange(c *outgoing, h hello) error {
	h.Nonce, h.Demands = rand.Text(), t.secret().required != ""
	said, err := json.Marshal(h)
	if err != nil {
		return err
	}
	if err := writeFrame(c.Conn, said); err != nil {
		return err
	}
	if err := readJSON(c.r, &c.answer); err != nil {
		return err
	}
	if err := t.respond(c, said); err != nil {
		return err
	}
	return c.answer.err()
}

func (a answer) err() error {
	switch a.Refused {
	case "":
		return nil
	case refusedRemoved:
		return ErrRemoved
	case refusedOther:
		return ErrOther
	case refusedTLS:
		return errPeerTLS
	case refusedSecret:
		return ErrSecret
	case refusedDuplicate:
		return ErrDuplicate
	}
	return fmt.Errorf("transport: refused: %s", a.Refused)
}
