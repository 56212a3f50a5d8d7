package transport

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/internal/testkit/poll"
)

// An end is a node's transport, and what arrived at it.
type end struct {
	*Transport
	address  string
	arrived  chan *pb.Message
	expelled chan struct{}
}

func start(t *testing.T, id Identity, removed uint64) *end {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	e := &end{address: l.Addr().String(), arrived: make(chan *pb.Message, 1000), expelled: make(chan struct{}, 100)}
	id.Address = e.address
	e.Transport = Start(id, Config{Listener: l,
		Receive: func(all []*pb.Message, _ bool) {
			for _, m := range all {
				e.arrived <- m
			}
		},
		Serve: func(_ context.Context, from Identity, request []byte, w io.Writer) error {
			if len(request) == 0 {
				return errors.New("an empty request")
			}
			_, err := w.Write(bytes.Repeat(request, 100_000))
			return err
		},
		Removed:  func(node uint64) bool { return node != 0 && node == removed },
		Lost:     func(uint64, bool) {},
		Expelled: func() { e.expelled <- struct{}{} },
	})
	t.Cleanup(func() { _ = e.Close() })
	return e
}

func message(from, to uint64, kind pb.MessageType, index uint64) *pb.Message {
	return &pb.Message{From: new(from), To: new(to), Type: kind.Enum(), Index: new(index)}
}

// TestMessages: messages of a kind arrive in order; a node that was only called answers.
func TestMessages(t *testing.T) {
	one, two := start(t, Identity{Cluster: "c", Node: 1}, 0), start(t, Identity{Cluster: "c", Node: 2}, 0)
	one.SetPeer(2, two.address)
	for i := range uint64(200) {
		one.Send(message(1, 2, pb.MsgApp, i))
	}
	for i := range uint64(200) {
		if m := <-two.arrived; m.GetIndex() != i || m.GetFrom() != 1 {
			t.Fatalf("%v arrives, want message %d", m, i)
		}
	}
	two.Send(message(2, 1, pb.MsgHeartbeatResp, 7)) // it has learned the address
	if m := <-one.arrived; m.GetIndex() != 7 {
		t.Errorf("%v arrives", m)
	}
}

// TestRefusals: nobody takes messages of another cluster, for another node, or of one that was
// removed, which hears of it.
func TestRefusals(t *testing.T) {
	to := start(t, Identity{Cluster: "c", Node: 2}, 3)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, c := range []struct {
		from Identity
		to   uint64
		want error
	}{
		{Identity{Cluster: "d", Node: 1}, 2, ErrOther},
		{Identity{Cluster: "c", Node: 1}, 4, ErrOther},
		{Identity{Cluster: "c", Node: 3}, 2, ErrRemoved},
	} {
		from := start(t, c.from, 0)
		if err := from.Call(ctx, to.address, c.to, []byte("x"), io.Discard); !errors.Is(err, c.want) {
			t.Errorf("%+v to %d: %v, want %v", c.from, c.to, err, c.want)
		}
		if c.want == ErrRemoved {
			from.SetPeer(2, to.address)
			<-from.expelled
		}
	}
}

// TestCall: an answer of many frames arrives whole, and an error as one.
func TestCall(t *testing.T) {
	one, two := start(t, Identity{Cluster: "c", Node: 1}, 0), start(t, Identity{Cluster: "c", Node: 2}, 0)
	var b bytes.Buffer
	if err := one.Call(t.Context(), two.address, 2, []byte("0123456789"), &b); err != nil || b.Len() != 1_000_000 {
		t.Errorf("%d bytes, %v", b.Len(), err)
	}
	if err := one.Call(t.Context(), two.address, 2, nil, io.Discard); !errors.Is(err, ErrRefused) {
		t.Errorf("a refused request: %v", err)
	}
	if err := Ask(t.Context(), Config{}, two.address, []byte("x"), io.Discard); err != nil {
		t.Errorf("a node that has yet to join: %v", err)
	}
}

// TestQueue: a queue stays within its bounds, and says what it drops.
func TestQueue(t *testing.T) {
	lost := make(chan struct{}, 10)
	q := newQueue(func() { lost <- struct{}{} })
	for range queueFrames + 1 {
		q.put([]byte("x"))
	}
	<-lost
	if n := len(q.take()); n != queueFrames {
		t.Errorf("%d frames wait", n)
	}
}

// FuzzReadFrame: what arrives is a frame that was sent, or an error.
func FuzzReadFrame(f *testing.F) {
	var good bytes.Buffer
	if err := writeFrame(&good, []byte("hello")); err != nil {
		f.Fatal(err)
	}
	f.Add(good.Bytes())
	f.Add([]byte{0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0, 1})
	f.Fuzz(func(t *testing.T, b []byte) {
		body, err := readFrame(bufio.NewReader(bytes.NewReader(b)), helloMax)
		if err != nil {
			return
		}
		var again bytes.Buffer
		if err := writeFrame(&again, body); err != nil || !bytes.HasPrefix(b, again.Bytes()) {
			t.Errorf("%x is read as %x", b, body)
		}
	})
}

// TestLimits: a message that is longer than any that a node may need ends its connection, before
// there is memory for it; a slow line may take as long as it needs for one.
func TestLimits(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	arrived, lost := make(chan uint64, 10), make(chan bool, 100)
	to := Start(Identity{Cluster: "c", Node: 2}, Config{Listener: l, MessageBytesMax: 1 << 20,
		Removed: func(uint64) bool { return false },
		Receive: func(all []*pb.Message, _ bool) { arrived <- all[0].GetIndex() }})
	defer to.Close()
	l2, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	from := Start(Identity{Cluster: "c", Node: 1}, Config{Listener: l2, Lost: func(uint64, bool) { lost <- true }})
	defer from.Close()
	from.SetPeer(2, l.Addr().String())
	send := func(index uint64, size int) {
		m := message(1, 2, pb.MsgApp, index)
		m.Entries = []*pb.Entry{{Data: make([]byte, size)}}
		from.Send(m)
	}
	send(1, 1000<<10)
	if i := <-arrived; i != 1 {
		t.Errorf("message %d arrives", i)
	}
	send(2, 1<<20)
	<-lost
	send(3, 10)
	if i := <-arrived; i != 3 {
		t.Errorf("message %d arrives", i)
	}
}

// TestBack: a node that was away for long is connected to as soon as it is back.
func TestBack(t *testing.T) {
	failed := make(chan bool, 2)
	one := start(t, Identity{Cluster: "c", Node: 1}, 0)
	one.retry = time.Hour // nothing but the other node's return ends the wait
	dial := one.config.Dial
	one.config.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		if len(failed) < cap(failed) {
			failed <- true
			return nil, errors.New("away")
		}
		return dial(ctx, address)
	}
	two := start(t, Identity{Cluster: "c", Node: 2}, 0)
	one.SetPeer(2, two.address)
	poll.Until(t, "two attempts have failed", func() bool { return len(failed) == cap(failed) })
	two.SetPeer(1, one.address)
	index := uint64(0)
	poll.Until(t, "a message arrives", func() bool { // what was sent while it was away may be lost
		one.Send(message(1, 2, pb.MsgApp, index))
		index++
		select {
		case <-two.arrived:
			return true
		default:
			return false
		}
	})
}

// TestCut: pieces have all frames' bytes in order, and none is longer than it may be.
func TestCut(t *testing.T) {
	frames := net.Buffers{[]byte("0123456789"), []byte("ab"), []byte(""), []byte("cd"), []byte("0123456789012345")}
	var all []byte
	for len(frames) > 0 {
		var piece net.Buffers
		size := 0
		piece, frames = cut(frames, 7)
		for _, b := range piece {
			size += len(b)
			all = append(all, b...)
		}
		if size > 7 || size == 0 {
			t.Errorf("a piece has %d bytes", size)
		}
	}
	if string(all) != "0123456789abcd0123456789012345" {
		t.Errorf("%q is written", all)
	}
}
