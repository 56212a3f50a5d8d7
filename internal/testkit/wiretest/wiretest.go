// Package wiretest is a scripted wire protocol server for tests of clients. It produces sequences of
// failures that a real server produces only by chance.
package wiretest

import (
	"encoding/json"
	"fmt"
	"net"
	"sync"
	"testing"

	"example.com/ledger/internal/remote/framing"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/schema"
)

// A Step is the server's reaction to the next append. The zero Step acknowledges it.
type Step struct {
	Err        error // respond with this error
	Defer      bool  // send the response together with the next step's
	Disconnect bool  // close the connection without responding
	NewStream  bool  // report a different stream ID from now on
	NewCluster bool  // report a different cluster ID from now on
}

type server struct {
	schema *schema.Schema

	mu              sync.Mutex
	steps           []Step
	next            uint64
	stream, cluster byte
}

// Serve serves a stream with the schema "ns id:u64" under every name until the test ends, and returns
// its loopback address. Appends after the last step are acknowledged. Each acknowledged batch follows
// 100 records of an imaginary other client. Clients must close their connections.
func Serve(t testing.TB, steps ...Step) string {
	t.Helper()
	sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: schema.U64})
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &server{schema: sch, steps: steps}
	var all sync.WaitGroup
	all.Go(func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			all.Go(func() { s.serve(c) })
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		all.Wait()
	})
	return l.Addr().String()
}

func (s *server) serve(c net.Conn) {
	defer func() { _ = c.Close() }()
	var out []byte
	for in := framing.NewReader(c, 4096); ; {
		h, body, err := in.Frame(protocol.BodyMax)
		if err != nil {
			return
		}
		response, step := s.respond(h, body)
		if step.Disconnect {
			return
		}
		if response == nil {
			continue
		}
		if out = protocol.Append(out, h.Request, response); !step.Defer {
			_, _ = c.Write(out) // after a failure the next read fails too
			out = nil
		}
	}
}

func (s *server) respond(h protocol.Header, body []byte) (response protocol.Message, step Step) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch h.Type {
	case protocol.TypeHello:
		response = &protocol.Welcome{Version: protocol.Version, BodyMax: protocol.BodyMax, Pending: 1024}
	case protocol.TypeStats:
		response = &protocol.Stats{JSON: fmt.Appendf(nil, `{"cluster":{"id":"%d"}}`, s.cluster)}
	case protocol.TypeOpen:
		text, _ := json.Marshal(s.schema) // a valid schema always has a JSON form
		response = &protocol.Opened{Handle: 1, ID: [16]byte{1, s.stream}, BatchMax: 1 << 16,
			Width: uint32(s.schema.Width()), Schema: text}
	case protocol.TypeRead:
		response = &protocol.End{Published: s.next}
	case protocol.TypeAppend:
		return s.append((len(body) - protocol.AppendFields) / s.schema.Width())
	}
	return response, step
}

func (s *server) append(count int) (_ protocol.Message, step Step) {
	if len(s.steps) > 0 {
		step, s.steps = s.steps[0], s.steps[1:]
	}
	if step.NewStream {
		s.stream++
	}
	if step.NewCluster {
		s.cluster++
	}
	if step.Err != nil {
		return protocol.NewError(step.Err), step
	}
	first := s.next + 100
	s.next = first + uint64(count)
	return &protocol.Appended{First: first, Count: uint32(count)}, step
}
