package transport

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

// A frame is its body's length (4 bytes) and CRC-32C (4), and the body. The CRC is there for
// connections without TLS: TCP's own sum lets one damaged segment in some thousands through.
const frameHead = 8

// Limits of what another node may send, in bytes, besides Config.MessageBytesMax.
const (
	helloMax  = 64 << 10
	gatherMax = 4 << 20 // messages that are handed over together; one more may have come with them
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	errFrame   = errors.New("transport: damaged frame")
)

// sealFrame fills in the head of a frame whose body follows it in b.
func sealFrame(b []byte) []byte {
	binary.LittleEndian.PutUint32(b, uint32(len(b)-frameHead))
	binary.LittleEndian.PutUint32(b[4:], crc32.Checksum(b[frameHead:], castagnoli))
	return b
}

func writeFrame(w io.Writer, body []byte) error {
	var head [frameHead]byte
	binary.LittleEndian.PutUint32(head[:], uint32(len(body)))
	binary.LittleEndian.PutUint32(head[4:], crc32.Checksum(body, castagnoli))
	if _, err := w.Write(head[:]); err != nil {
		return err
	}
	_, err := w.Write(body)
	return err
}

// readFrame returns the body of the next frame, which has at most limit bytes. Memory grows
// with what arrives, not with what is announced.
func readFrame(r *bufio.Reader, limit int) ([]byte, error) { return readFrameInto(nil, r, limit) }

// readFrameInto is readFrame with the memory of b, unless that is nil.
func readFrameInto(b []byte, r *bufio.Reader, limit int) ([]byte, error) {
	var head [frameHead]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	n := binary.LittleEndian.Uint32(head[:])
	if uint64(n) > uint64(limit) {
		return nil, fmt.Errorf("%w: of %d bytes", errFrame, n)
	}
	if b = b[:0]; b == nil {
		b = make([]byte, 0, min(int(n), 1<<20))
	}
	for len(b) < int(n) {
		if len(b) == cap(b) {
			b = append(b, 0)[:len(b)]
		}
		k := min(cap(b), int(n))
		got, err := io.ReadFull(r, b[len(b):k])
		b = b[:len(b)+got]
		if err != nil {
			return nil, io.ErrUnexpectedEOF
		}
	}
	if crc32.Checksum(b, castagnoli) != binary.LittleEndian.Uint32(head[4:]) {
		return nil, fmt.Errorf("%w: its checksum doesn't hold", errFrame)
	}
	return b, nil
}

func writeJSON(w io.Writer, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return writeFrame(w, b)
}

func readJSON(r *bufio.Reader, v any) error {
	b, err := readFrame(r, helloMax)
	if err != nil {
		return err
	}
	return json.Unmarshal(b, v)
}
