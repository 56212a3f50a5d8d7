package framing

import (
	"bufio"
	"errors"
	"io"
	"net"
	"os"
	"time"

	"example.com/ledger/internal/remote/protocol"
)

// A Reader reads frames from a connection. One goroutine at a time may use it.
type Reader struct {
	c    net.Conn
	in   *bufio.Reader
	dead time.Duration // 0: whoever has the connection sets its deadlines

	deadline deadline
}

// NewReader returns a Reader of c that reads so many bytes at once.
func NewReader(c net.Conn, size int) *Reader { return &Reader{c: c, in: bufio.NewReaderSize(c, size)} }

// Watch makes reads fail from now on when the peer sends nothing for so long, or a frame
// too slowly.
func (r *Reader) Watch(dead time.Duration) { r.dead = dead }

// Has reports whether the next n bytes were read already: nobody waits for them.
func (r *Reader) Has(n int) bool { return r.in.Buffered() >= n }

// Header returns the header of the next frame, whose body may have at most limit bytes.
// Errors: wire.ErrProtocol; io.EOF where the peer has ended between two frames.
func (r *Reader) Header(limit int) (protocol.Header, error) {
	if !r.Has(protocol.HeaderSize) {
		r.extend(0)
	}
	b, err := r.in.Peek(protocol.HeaderSize)
	if err != nil {
		if len(b) > 0 && errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return protocol.Header{}, err
	}
	h, err := protocol.DecodeHeader(b, limit)
	_, _ = r.in.Discard(protocol.HeaderSize)
	return h, err
}

// Body fills body with that of the frame whose header was read last.
func (r *Reader) Body(body []byte) error {
	if !r.Has(len(body)) {
		r.extend(len(body))
	}
	_, err := io.ReadFull(r.in, body)
	return err
}

// Frame returns the next frame. Memory for its body is taken when its length is known to
// be allowed. The caller owns the body, which is never reused.
func (r *Reader) Frame(limit int) (protocol.Header, []byte, error) {
	h, err := r.Header(limit)
	if err != nil {
		return h, nil, err
	}
	body := make([]byte, h.Length)
	return h, body, r.Body(body)
}

// Await waits for the next frame's header, for about the limit. It reports whether the body came with it, so that
// Frame would not wait. It consumes nothing.
func (r *Reader) Await(limit time.Duration) (bool, error) {
	r.allow(limit)
	b, err := r.in.Peek(protocol.HeaderSize)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	h, err := protocol.DecodeHeader(b, protocol.BodyMax)
	return err == nil && r.Has(protocol.HeaderSize+int(h.Length)), err
}

// Raw returns what comes before the first frame.
func (r *Reader) Raw() *bufio.Reader { return r.in }

// extend gives the peer time for n bytes more.
func (r *Reader) extend(n int) {
	if r.dead > 0 {
		r.allow(Time(r.dead, n))
	}
}

func (r *Reader) allow(limit time.Duration) {
	if r.deadline.move(time.Now(), limit) {
		_ = r.c.SetReadDeadline(r.deadline.at)
	}
}
