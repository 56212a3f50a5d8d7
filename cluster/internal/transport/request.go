package transport

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"example.com/ledger/internal/base/disk"
)

// An answer is frames: data, each with the byte 0 in front, then one with 1 and the text of an
// error, or with 2 at the end.
const (
	frameData  = 0
	frameError = 1
	frameEnd   = 2
	pieceBytes = 256 << 10
)

// ErrRefused: the other node answered a request with an error.
var ErrRefused = errors.New("transport: the other node refuses")

// answer answers requests until the connection ends.
func (t *Transport) answer(c net.Conn, r *bufio.Reader, from Identity) {
	for {
		_ = c.SetReadDeadline(time.Now().Add(answerTimeout))
		request, err := readFrame(r, helloMax)
		if err != nil {
			return
		}
		w := &pieces{c: c, buf: pieceBuffers.Get().(*[pieceBytes]byte)[:0]}
		err = t.config.Serve(t.ctx, from, request, w)
		if err == nil {
			err = w.flush()
		}
		pieceBuffers.Put((*[pieceBytes]byte)(w.buf[:pieceBytes]))
		end := []byte{frameEnd}
		if err != nil {
			end = append([]byte{frameError}, err.Error()...)
		}
		_ = c.SetWriteDeadline(time.Now().Add(writeTimeout))
		if w.err != nil || writeFrame(c, end) != nil {
			return
		}
	}
}

var pieceBuffers = sync.Pool{New: func() any { return new([pieceBytes]byte) }}

// pieces writes an answer's data in frames.
type pieces struct {
	c   net.Conn
	buf []byte
	err error
}

// Write keeps what it gets until a frame is full.
func (p *pieces) Write(b []byte) (int, error) {
	n := len(b)
	for len(b) > 0 && p.err == nil {
		if len(p.buf) == 0 {
			p.buf = append(p.buf, frameData)
		}
		k := min(len(b), pieceBytes-len(p.buf))
		p.buf, b = append(p.buf, b[:k]...), b[k:]
		if len(p.buf) == pieceBytes {
			disk.PaceNetwork(pieceBytes)
			p.err = p.flush()
		}
	}
	return n, p.err
}

func (p *pieces) flush() error {
	if p.err != nil || len(p.buf) == 0 {
		return p.err
	}
	_ = p.c.SetWriteDeadline(time.Now().Add(writeTimeout))
	p.err = writeFrame(p.c, p.buf)
	p.buf = p.buf[:0]
	return p.err
}

// Flush sends what Config.Serve has written to w so far.
func Flush(w io.Writer) error {
	if p, ok := w.(*pieces); ok {
		return p.flush()
	}
	return nil
}

// Ask is Call of a node that has yet to join: it has no Transport. Of the configuration TLS,
// Dial and those for the secret are used.
func Ask(ctx context.Context, config Config, address string, request []byte, w io.Writer) error {
	t := newTransport(Identity{}, config)
	defer t.stop()
	return t.Call(ctx, address, 0, request, w)
}

// Call sends a request to an address and copies the answer to w. to is the node that is meant,
// 0 for whoever is there. Errors: ErrRefused with the other's text, ErrRemoved, ErrOther, those
// of the network and of w.
func (t *Transport) Call(ctx context.Context, address string, to uint64, request []byte, w io.Writer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(t.ctx, cancel)()
	c, err := t.connect(ctx, address, to, kindRequest)
	if err != nil {
		return err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	_ = c.SetWriteDeadline(time.Now().Add(writeTimeout))
	if err := writeFrame(c, request); err != nil {
		return err
	}
	buffer := pieceBuffers.Get().(*[pieceBytes]byte)
	defer pieceBuffers.Put(buffer)
	for {
		_ = c.SetReadDeadline(time.Now().Add(answerTimeout))
		b, err := readFrameInto(buffer[:], c.r, pieceBytes)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			return err
		case len(b) == 0 || b[0] > frameEnd:
			return errFrame
		case b[0] == frameError:
			return fmt.Errorf("%w: %s", ErrRefused, b[1:])
		case b[0] == frameEnd:
			return nil
		}
		if _, err := w.Write(b[1:]); err != nil {
			return err
		}
	}
}

// answerTimeout is how long an answer may pause.
const answerTimeout = 30 * time.Second
