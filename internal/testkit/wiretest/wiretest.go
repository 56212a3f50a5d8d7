// Package wiretest is a scripted wire protocol server for tests of clients. It produces sequences of
// failures that a real server produces only by chance.
package wiretest

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"

	"example.com/ledger/internal/remote/framing"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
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
		response = protocol.NewWelcome(1024)
	case protocol.TypeStats:
		response = &protocol.Stats{JSON: fmt.Appendf(nil, `{"cluster":{"id":"%d"}}`, s.cluster)}
	case protocol.TypeOpen:
		response = s.open(h, body)
	case protocol.TypeCall:
		return s.call(h, body)
	case protocol.TypeAppend:
		count := (len(body) - protocol.AppendFields) / s.schema.Width()
		first, step := s.append(count)
		if step.Err != nil {
			return protocol.NewError(step.Err), step
		}
		return &protocol.Appended{First: first, Count: uint32(count)}, step
	case protocol.TypeAppendGroup:
		return s.appendGroup(h, body)
	}
	return response, step
}

const batchMax = 1 << 16

func (s *server) id() [16]byte { return [16]byte{1, s.stream} }

// checkID returns an error if a request names another stream.
func (s *server) checkID(id [16]byte) error {
	if id != [16]byte{} && id != s.id() {
		return stream.ErrStreamChanged
	}
	return nil
}

func (s *server) open(h protocol.Header, body []byte) protocol.Message {
	var m protocol.Open
	err := protocol.Decode(h, body, &m)
	if err = errors.Join(err, s.checkID(m.Stream)); err != nil {
		return protocol.NewError(err)
	}
	text, _ := json.Marshal(s.schema) // a valid schema always has a JSON form
	return &protocol.Opened{Handle: 1, ID: s.id(), BatchMax: batchMax, Width: uint32(s.schema.Width()), Schema: text}
}

// call responds as for an empty stream. An append takes a step.
func (s *server) call(h protocol.Header, body []byte) (_ protocol.Message, step Step) {
	var m protocol.Call
	var r wirecall.Request
	err := protocol.Decode(h, body, &m)
	err = errors.Join(err, json.Unmarshal(m.JSON, &r))
	if err = errors.Join(err, s.checkID(r.ID)); err != nil {
		return protocol.NewError(err), step
	}
	var value any
	switch id := s.id(); r.Op {
	case wirecall.OpOpen.Name:
		value = wirecall.Opened{Schema: s.schema, Layout: partition.Layout{ID: id}, IDs: id[:], BatchMax: []int{batchMax}}
	case wirecall.OpDictionary:
		value = wirecall.Dictionary{Tag: "empty"}
	case wirecall.OpAppend.Name:
		count := len(m.Rows) / s.schema.Width()
		var first uint64
		if first, step = s.append(count); step.Err != nil {
			return protocol.NewError(step.Err), step
		}
		value = partition.Range{First: stream.Seq(first), End: stream.Seq(first) + stream.Seq(count)}
	}
	data, err := wirecall.AppendJSON(nil, wirecall.KindValue, value)
	if err != nil {
		return protocol.NewError(err), step
	}
	return &protocol.Result{Last: true, Data: data}, step
}

// appendGroup takes a step for each batch, and returns the last one.
func (s *server) appendGroup(h protocol.Header, body []byte) (_ protocol.Message, step Step) {
	var m protocol.AppendGroup
	if err := protocol.Decode(h, body, &m); err != nil {
		return protocol.NewError(err), step
	}
	response := new(protocol.AppendedGroup)
	for _, count := range m.Counts {
		outcome := protocol.Outcome{Batches: 1}
		if outcome.First, step = s.append(int(count)); step.Disconnect {
			break
		}
		if step.Err != nil {
			outcome.Error = protocol.NewError(step.Err)
		}
		response.Outcomes = append(response.Outcomes, outcome)
	}
	return response, step
}

// append takes the next step, and returns the batch's first sequence number unless the step has an error.
func (s *server) append(count int) (first uint64, step Step) {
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
		return 0, step
	}
	first = s.next + 100
	s.next = first + uint64(count)
	return first, step
}
