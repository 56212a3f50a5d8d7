//go:build unix

package clients

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"time"

	"example.com/ledger/internal/remote/protocol"
)

// faults are what a proxy does to the frames that pass it.
type faults struct {
	refuse        bool // closes new connections
	loseAppends   bool
	loseResponses bool // to appends
	downAtStrings bool // ends the connection that asks for dictionary strings, and then refuses
	oldWelcome    bool // clears the flag of sessions

	reply *protocol.Error // answers the next append, which the server does not get

	// These happen once, to the Result that reaches that many bytes of Results.
	cutAfter, corruptAfter int
}

// A proxy forwards frames between clients and one server.
type proxy struct {
	*suite
	address, target string

	mu     sync.Mutex
	faults faults
	links  []*link
	lost   int // frames since the last cut
	pongs  int
}

// A link is one connection. Once it has lost a frame, it loses all later ones of that kind, as a network would.
type link struct {
	near, far                    net.Conn
	appends                      map[uint64]bool // requests
	losesAppends, losesResponses bool
}

func (s *suite) newProxy(target string) *proxy {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	p := &proxy{suite: s, address: listener.Addr().String(), target: target}
	go func() {
		for near, err := listener.Accept(); err == nil; near, err = listener.Accept() {
			p.accept(near)
		}
	}()
	s.Cleanup(func() {
		_ = listener.Close()
		p.cut(faults{refuse: true})
	})
	return p
}

func (p *proxy) accept(near net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	far, err := net.Dial("tcp", p.target)
	if err != nil {
		_ = near.Close()
		return
	}
	l := &link{near: near, far: far, appends: map[uint64]bool{}}
	if p.faults.refuse {
		l.close()
		return
	}
	p.links = append(p.links, l)
	go p.forward(l, near, far, p.passRequest)
	go p.forward(l, far, near, p.passResponse)
}

func (l *link) close() {
	_ = l.near.Close() // either may be closed
	_ = l.far.Close()
}

// forward copies the frames for which pass returns true. Each is one write, so that ping can add another.
func (p *proxy) forward(l *link, from, to net.Conn, pass func(*link, []byte) bool) {
	defer l.close()
	in := bufio.NewReader(from)
	for {
		header, err := in.Peek(protocol.HeaderSize)
		if err != nil {
			return
		}
		frame := make([]byte, protocol.HeaderSize+min(binary.LittleEndian.Uint32(header), protocol.BodyMax))
		if _, err := io.ReadFull(in, frame); err != nil {
			return
		}
		p.mu.Lock()
		passes := pass(l, frame)
		p.mu.Unlock()
		if passes {
			_, _ = to.Write(frame) // the other direction notices a failure
		}
	}
}

func typeOf(frame []byte) protocol.Type { return protocol.Type(frame[4]) }

func requestOf(frame []byte) uint64 { return binary.LittleEndian.Uint64(frame[8:]) }

func isAppend(frame []byte) bool {
	if typeOf(frame) == protocol.TypeCall {
		return bytes.Contains(frame, []byte(`"op":"append"`))
	}
	return typeOf(frame) == protocol.TypeAppend || typeOf(frame) == protocol.TypeAppendGroup
}

func (p *proxy) passRequest(l *link, frame []byte) bool {
	if typeOf(frame) == protocol.TypePong {
		p.pongs++
	}
	asksForStrings := bytes.Contains(frame, []byte(`"dictionary"`)) || bytes.Contains(frame, []byte(`"entry"`))
	if p.faults.downAtStrings && asksForStrings {
		p.faults.refuse = true
		l.close()
		return false
	}
	if !isAppend(frame) {
		return true
	}
	if reply := p.faults.reply; reply != nil {
		p.faults.reply = nil
		_, _ = l.near.Write(protocol.Append(nil, requestOf(frame), reply)) // the other direction notices a failure
		return false
	}
	l.appends[requestOf(frame)] = true
	l.losesAppends = l.losesAppends || p.faults.loseAppends
	if l.losesAppends {
		p.lost++
	}
	return !l.losesAppends
}

func (p *proxy) passResponse(l *link, frame []byte) bool {
	if typeOf(frame) == protocol.TypeWelcome && p.faults.oldWelcome {
		frame[protocol.HeaderSize+2] &^= 64
	}
	if typeOf(frame) == protocol.TypeResult {
		if countDown(&p.faults.corruptAfter, len(frame)) {
			frame[len(frame)/2] ^= 1
		}
		if countDown(&p.faults.cutAfter, len(frame)) {
			_, _ = l.near.Write(frame[:len(frame)/2])
			l.close()
		}
	}
	if !l.appends[requestOf(frame)] {
		return true
	}
	l.losesResponses = l.losesResponses || p.faults.loseResponses
	if l.losesResponses {
		p.lost++
	}
	return !l.losesResponses
}

// countDown reports whether a positive count has run out.
func countDown(left *int, n int) bool {
	was := *left
	*left = max(0, was-n)
	return was > 0 && *left == 0
}

func (p *proxy) set(f faults) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.faults = f
}

// cut closes all connections, and sets the faults of the next ones.
func (p *proxy) cut(f faults) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, l := range p.links {
		l.close()
	}
	p.links, p.faults, p.lost = nil, f, 0
}

// ping sends a Ping to the client on each open connection, and returns their number.
func (p *proxy) ping() (sent int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pongs = 0
	frame := make([]byte, protocol.HeaderSize)
	frame[4] = byte(protocol.TypePing)
	for _, l := range p.links {
		if _, err := l.near.Write(frame); err == nil {
			sent++
		}
	}
	return sent
}

// await waits for a state of the proxy.
func (p *proxy) await(what string, reached func() bool) {
	p.Helper()
	p.until(what, func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		return reached()
	})
}

func (p *proxy) awaitLoss() {
	p.Helper()
	p.await("a lost frame", func() bool { return p.lost > 0 })
}

// until is poll.Until with the suite's patience.
func (s *suite) until(what string, reached func() bool) {
	s.Helper()
	for deadline := time.Now().Add(patience()); !reached(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			s.Fatalf("timed out: %s", what)
		}
	}
}
