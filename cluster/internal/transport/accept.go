package transport

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/base/descriptors/sockets"
	"example.com/ledger/internal/base/wait"
)

// accept takes connections until Close.
func (t *Transport) accept() {
	for {
		c, err := sockets.Open(t.config.Listener.Accept)
		if err != nil {
			if t.ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
				return
			}
			_ = wait.Sleep(t.ctx, retryMin) // out of file descriptors, say
			continue
		}
		if !t.keep(c) {
			_ = c.Close()
			_ = wait.Sleep(t.ctx, retryMin)
			continue
		}
		t.done.Go(func() {
			defer t.drop(c)
			t.handle(c)
		})
	}
}

// connsMax is how many connections others may have here: some for each node, and those of files.
const connsMax = 512

func (t *Transport) keep(c net.Conn) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ctx.Err() != nil || len(t.conns) >= min(connsMax, descriptors.Peers()) {
		return false
	}
	t.conns[c] = true
	return true
}

func (t *Transport) drop(c net.Conn) {
	_ = c.Close()
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.conns, c)
}

func (t *Transport) handle(raw net.Conn) {
	_ = raw.SetDeadline(time.Now().Add(helloTimeout))
	c, r, err := t.greet(raw)
	if errors.Is(err, ErrTLS) {
		t.config.Failed(raw.RemoteAddr().String(), true, err)
		linger(raw)
	}
	if err != nil {
		return
	}
	var h hello
	said, err := readFrame(r, helloMax)
	if err != nil || json.Unmarshal(said, &h) != nil {
		return
	}
	if err := t.admit(raw, c, r, &h, said); err != nil {
		if errors.Is(err, ErrSecret) {
			t.config.Failed(raw.RemoteAddr().String(), true, err)
		}
		return
	}
	a := answer{Refused: t.refusal(h)}
	switch {
	case a.Refused == "" && h.Kind == kindProbe:
		a.Node, a.Peers = t.self, t.connectedPeers()
	case a.Refused == "":
		a.Node = t.self
	case a.Refused == refusedDuplicate:
		t.config.Failed(raw.RemoteAddr().String(), true,
			fmt.Errorf("a second process claims to be node %d, at %.100q", h.From.Node, h.From.Address))
	}
	if writeJSON(c, a) != nil || a.Refused != "" {
		return
	}
	_ = c.SetDeadline(time.Time{})
	switch h.Kind {
	case kindRequest:
		t.answer(c, r, h.From)
	case kindData, kindUrgent:
		t.learn(h.From)
		t.receive(r, h)
	}
}

func (t *Transport) refusal(h hello) string {
	self := t.self
	joining := h.Kind == kindRequest && h.From.Cluster == ""
	switch {
	case h.Version != version:
		return refusedVersion
	case !joining && (self.Cluster == "" || h.From.Cluster != self.Cluster), h.To != 0 && h.To != self.Node:
		return refusedOther
	case t.config.Removed(h.From.Node):
		return refusedRemoved
	case !joining && h.Kind != kindProbe && t.duplicate(h.From):
		return refusedDuplicate
	}
	return ""
}

// receive takes messages until the connection ends, or its node is removed. Those that have
// arrived are handed over together.
func (t *Transport) receive(r *bufio.Reader, h hello) {
	for {
		var messages []*pb.Message
		for size := 0; len(messages) == 0 || r.Buffered() >= frameHead && len(messages) < 256 && size < gatherMax; {
			b, err := readFrame(r, t.config.MessageBytesMax)
			if err != nil {
				return
			}
			m := new(pb.Message)
			if proto.Unmarshal(b, m) != nil || m.GetFrom() != h.From.Node {
				return
			}
			messages = append(messages, m)
			size += len(b)
		}
		if t.config.Removed(h.From.Node) {
			return // it connects again, and hears of it
		}
		t.config.Receive(messages, h.Kind == kindUrgent)
	}
}
