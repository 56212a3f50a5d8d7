package itch

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

const (
	prefixSize = 2         // the length before each message
	headerSize = 11        // type 1, stock locate 2, tracking number 2, timestamp 6
	bufferSize = 256 << 10 // more than the longest message that a prefix can announce
)

// sizes has the length of each type of message in the specification, and 0 for other types.
var sizes = [256]uint8{
	'S': 12, 'R': 39, 'H': 25, 'Y': 20, 'L': 26, 'V': 35, 'W': 12, 'K': 28, 'J': 35, 'h': 21,
	'A': 36, 'F': 40, 'E': 31, 'C': 36, 'X': 23, 'D': 19, 'U': 35,
	'P': 44, 'Q': 40, 'B': 19, 'I': 50, 'N': 20, 'O': 48,
}

var errNotITCH = errors.New("not a file of Nasdaq TotalView-ITCH 5.0")

// frames cuts a file into messages. Nasdaq writes the length before each. Some programs write 0 there, and
// then the type gives the length. Nothing else marks a message's start, so every error is final.
type frames struct {
	src      io.Reader
	err      error // of src, after the bytes of rest
	buffer   []byte
	rest     []byte // the unread part of buffer
	offset   int64  // of rest in the file
	count    int    // messages so far
	prefixed bool   // the last message had its length before it
}

// next returns a message of at least headerSize bytes, which is valid until the next call.
func (f *frames) next() ([]byte, error) {
	if len(f.rest) <= prefixSize && !f.fill(prefixSize+1) {
		return nil, f.end()
	}
	prefix, kind := int(binary.BigEndian.Uint16(f.rest)), f.rest[prefixSize]
	size := int(sizes[kind])
	if size == 0 || prefix != size && prefix != 0 {
		if err := f.checkUnusual(kind, prefix); err != nil {
			return nil, err
		}
		size = prefix
	}
	end := prefixSize + size
	if len(f.rest) < end && !f.fill(end) {
		return nil, f.end()
	}
	message := f.rest[prefixSize:end]
	f.rest = f.rest[end:]
	f.offset += int64(end)
	f.count++
	f.prefixed = prefix != 0
	return message, nil
}

// checkUnusual accepts only what a later revision of the protocol may add: a new letter with its length.
func (f *frames) checkUnusual(kind byte, prefix int) error {
	letter := 'A' <= kind && kind <= 'Z' || 'a' <= kind && kind <= 'z'
	switch {
	case f.count == 0:
		return fmt.Errorf("%w: it begins with the bytes % x", errNotITCH, f.rest[:prefixSize+1])
	case sizes[kind] != 0:
		return f.failed(fmt.Errorf("its length is %d, but type %c has %d bytes", prefix, kind, sizes[kind]))
	case !letter || prefix < headerSize:
		return f.failed(fmt.Errorf("the unknown type %+q with the length %d cannot be skipped", kind, prefix))
	}
	return nil
}

// fill reads until rest has n bytes, and reports whether it has.
func (f *frames) fill(n int) bool {
	have := copy(f.buffer, f.rest)
	for have < n && f.err == nil {
		var more int
		more, f.err = f.src.Read(f.buffer[have:])
		have += more
	}
	f.rest = f.buffer[:have]
	return have >= n
}

// end returns the error for an input that has no further whole message.
func (f *frames) end() error {
	switch {
	case f.err != io.EOF:
		return f.failed(f.err)
	case f.count == 0 && len(f.rest) == 0:
		return fmt.Errorf("%w: it is empty", errNotITCH)
	case len(f.rest) == 0, f.prefixed && string(f.rest) == "\x00\x00": // an empty message may end a session
		return io.EOF
	}
	return f.failed(fmt.Errorf("the file is truncated: %w", io.ErrUnexpectedEOF))
}

// failed adds the place of the next message to an error.
func (f *frames) failed(err error) error {
	return fmt.Errorf("message %d at byte %d: %w", f.count+1, f.offset, err)
}

// ready reports whether next can return a message without reading.
func (f *frames) ready() bool {
	if len(f.rest) <= prefixSize {
		return false
	}
	size := max(int(binary.BigEndian.Uint16(f.rest)), int(sizes[f.rest[prefixSize]]))
	return len(f.rest) >= prefixSize+size
}
