package framing

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"example.com/ledger/internal/remote/protocol"
)

// TestFrames: what a Writer sends a Reader returns, frames of other lengths than its
// buffer's too; a cut frame isn't the end between two.
func TestFrames(t *testing.T) {
	to, from := net.Pipe()
	defer from.Close()
	w := NewWriter(to, time.Minute, func(err error) { t.Error(err) })
	r := NewReader(from, 64)
	r.Watch(time.Minute)
	go func() {
		for id := range uint64(3) {
			w.Put(id, &protocol.Stats{Handle: uint32(id), JSON: make([]byte, 50*id)})
		}
		w.Flush()
		_, _ = to.Write(make([]byte, protocol.HeaderSize-1))
		_ = to.Close()
	}()
	for id := range uint64(3) {
		h, body, err := r.Frame(protocol.BodyMax)
		if err != nil || h.Request != id || len(body) != 4+50*int(id) {
			t.Fatalf("frame %d: %+v with %d bytes, %v", id, h, len(body), err)
		}
	}
	if _, _, err := r.Frame(protocol.BodyMax); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a cut frame: %v", err)
	}
}

// TestDeadPeer: who sends nothing is found dead, but not before Watch.
func TestDeadPeer(t *testing.T) {
	to, from := net.Pipe()
	defer to.Close()
	r := NewReader(from, 64)
	r.Watch(time.Nanosecond)
	if _, err := r.Header(protocol.BodyMax); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a silent peer: %v", err)
	}
}

// TestPings: an idle connection gets pings, at the same instants as others.
func TestPings(t *testing.T) {
	const every = 8 * time.Millisecond
	to, from := net.Pipe()
	defer from.Close()
	w := NewWriter(to, time.Minute, func(error) {})
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { w.Run(ctx, every); close(ended) }()
	r := NewReader(from, 64)
	for range 3 {
		if h, _, err := r.Frame(protocol.BodyMax); err != nil || h.Type != protocol.TypePing {
			t.Fatalf("%v, %v; want a ping", h.Type, err)
		}
	}
	stop()
	_ = from.Close()
	<-ended
	for _, d := range []time.Duration{0, time.Millisecond, 5 * time.Second} {
		if left := untilPart(d, time.Second); left < 0 || left > d {
			t.Errorf("%v until a ping that is due in %v", left, d)
		}
	}
}
