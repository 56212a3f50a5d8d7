package ctxio

import (
	"context"
	"io"
)

// pieceSize is how much is read at a time, bytes: what a pipe holds.
const pieceSize = 64 << 10

// pieces reads a source in a goroutine of its own, which may go on waiting when the
// context has ended.
type pieces struct {
	ctx  context.Context
	more chan struct{} // asks for the next piece
	got  chan piece    // has room for one
	rest []byte        // of the last piece
	err  error         // of all further reads
}

// A piece is what one Read of a source returned.
type piece struct {
	b   []byte
	err error
}

func newPieces(ctx context.Context, src io.ReadCloser) *pieces {
	p := &pieces{ctx: ctx, more: make(chan struct{}), got: make(chan piece, 1)}
	go func() {
		defer src.Close()
		b := make([]byte, pieceSize)
		for range p.more {
			n, err := src.Read(b)
			p.got <- piece{b[:n], err}
		}
	}()
	return p
}

func (p *pieces) Read(b []byte) (int, error) {
	for len(p.rest) == 0 {
		if p.err != nil {
			return 0, p.err
		}
		select {
		case p.more <- struct{}{}:
		case <-p.ctx.Done():
			p.err = p.ctx.Err()
			continue
		}
		select {
		case g := <-p.got:
			p.rest, p.err = g.b, g.err
		case <-p.ctx.Done():
			p.err = p.ctx.Err()
		}
	}
	n := copy(b, p.rest)
	p.rest = p.rest[n:]
	return n, nil
}

func (p *pieces) Close() error {
	close(p.more)
	return nil
}
