package source

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
)

// A Digest is what a file of plain text shows without being parsed.
type Digest struct {
	Sum   string // as Reader.Sum
	Lines uint64
}

var errNotPlain = errors.New("it is not plain text")

// Digest reads all of a file. It fails unless the file has only ASCII after its byte order mark, and each CR is a part
// of CRLF. Otherwise the number of lines would depend on the decoding, and a string might need a note about Unicode.
func (in *File) Digest(ctx context.Context) (Digest, error) {
	const blockSize = 64 << 10
	src, err := in.open()
	if err != nil {
		return Digest{}, err
	}
	defer src.Close()
	var d Digest
	text, sum := bufio.NewReaderSize(src, blockSize), sha256.New()
	for isLast := false; !isLast; {
		block, err := text.Peek(blockSize)
		isLast = err == io.EOF
		if err != nil && !isLast {
			return Digest{}, err
		}
		if err := ctx.Err(); err != nil {
			return Digest{}, err
		}
		if !isLast {
			block = block[:bytes.LastIndexByte(block, '\n')+1]
		}
		sum.Write(block)
		lines := block
		if d.Lines == 0 {
			lines = bytes.TrimPrefix(lines, []byte("\ufeff"))
		}
		hasLongLine := len(block) == 0 && !isLast
		if hasLongLine || !isPlain(lines) {
			return Digest{}, errNotPlain
		}
		d.Lines += uint64(bytes.Count(lines, []byte("\n")))
		if len(lines) > 0 && lines[len(lines)-1] != '\n' {
			d.Lines++
		}
		_, _ = text.Discard(len(block)) // it is buffered
	}
	d.Sum = hex.EncodeToString(sum.Sum(nil))
	return d, nil
}

func isPlain(text []byte) bool {
	returns := bytes.Count(text, []byte("\r"))
	if returns > 0 && returns != bytes.Count(text, []byte("\r\n")) {
		return false
	}
	var bits uint64
	for ; len(text) >= 32; text = text[32:] {
		bits |= binary.LittleEndian.Uint64(text) | binary.LittleEndian.Uint64(text[8:]) |
			binary.LittleEndian.Uint64(text[16:]) | binary.LittleEndian.Uint64(text[24:])
	}
	for _, c := range text {
		bits |= uint64(c)
	}
	return bits&0x8080808080808080 == 0
}
