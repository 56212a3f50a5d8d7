package dictfile

import (
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/crc32"

	"example.com/ledger/internal/base/disk"
)

const blockSize = 4096

// An input is an indexed file.
type input struct {
	io.ReaderAt
	path string
}

func (in *input) corrupt(at int64, detail string) error {
	return &disk.CorruptError{Path: in.path, Offset: at, Detail: detail}
}

func (in *input) read(at, n int64) ([]byte, error) {
	if b, ok := in.ReaderAt.(Bytes); ok && at+n <= int64(len(b)) {
		return b[at : at+n : at+n], nil
	}
	b := make([]byte, n)
	switch got, err := in.ReadAt(b, at); {
	case got == len(b):
		return b, nil
	case errors.Is(err, io.EOF):
		return nil, in.corrupt(at, "truncated")
	default:
		return nil, fmt.Errorf("%s: %w", in.path, err)
	}
}

// Bytes is a file in memory. A table shares it, so it must never change.
type Bytes []byte

// ReadAt implements io.ReaderAt.
func (b Bytes) ReadAt(p []byte, at int64) (int, error) {
	n := copy(p, b[min(at, int64(len(b))):])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (r *run) checksum(index int64, block []byte) uint32 {
	return crc32.Update(r.Seed+uint32(index), crc32.IEEETable, block)
}

// fetch reads and verifies the blocks [from, to).
func (r *run) fetch(from, to int64) ([]byte, error) {
	b, err := r.file.read(r.At+from*blockSize, min(to*blockSize, r.Size)-from*blockSize)
	if err != nil {
		return nil, err
	}
	sums, err := r.file.read(r.At+r.Size+4*from, 4*(to-from))
	if err != nil {
		return nil, err
	}
	for i := range to - from {
		if r.checksum(from+i, b[i*blockSize:min((i+1)*blockSize, int64(len(b)))]) != le.Uint32(sums[4*i:]) {
			return nil, r.file.corrupt(r.At+(from+i)*blockSize, "checksum mismatch")
		}
	}
	return b, nil
}

// Load implements Source.
func (r *run) Load() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.loadLocked()
}

func (r *run) loadLocked() error {
	if r.body.Load() != nil {
		return r.Err()
	}
	body, err := r.fetch(0, r.blocks())
	if err == nil && !r.wellFormed(body) {
		err = r.file.corrupt(r.At, "a malformed run")
	}
	if err != nil {
		r.fail(err)
		return err
	}
	r.body.Store(&body)
	r.cache = nil
	return r.Err()
}

// read returns n bytes of the body, or nil after a failure. Once a quarter of the blocks have been read
// one by one, it reads the rest together.
func (r *run) read(at, n int64) []byte {
	if body := r.body.Load(); body != nil {
		return (*body)[at : at+n]
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.Err() != nil {
		return nil
	}
	if r.body.Load() != nil || int64(len(r.cache)) >= r.blocks()/4 {
		if r.loadLocked() != nil {
			return nil
		}
		return (*r.body.Load())[at : at+n]
	}
	var out []byte
	for end := at + n; at < end; {
		block := r.block(at / blockSize)
		if block == nil {
			return nil
		}
		piece := block[at%blockSize : min(int64(len(block)), at%blockSize+end-at)]
		if int64(len(piece)) == n {
			return piece
		}
		out, at = append(out, piece...), at+int64(len(piece))
	}
	return out
}

func (r *run) block(index int64) []byte {
	if b, ok := r.cache[index]; ok {
		return b
	}
	b, err := r.fetch(index, index+1)
	if err != nil {
		r.fail(err)
		return nil
	}
	if r.cache == nil {
		r.cache = map[int64][]byte{}
	}
	r.cache[index] = b
	return b
}
