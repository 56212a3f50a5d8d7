package columnar

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go/format"
	"github.com/pierrec/lz4/v4"
)

// codecs decompress pages, and never produce more than a page declares.
type codecs struct {
	zstd *zstd.Decoder
	gzip gzip.Reader
}

var errPageSize = errors.New("it does not have the declared size")

// decompress fills dst exactly.
func (c *codecs) decompress(codec format.CompressionCodec, dst, src []byte) (err error) {
	if len(dst) == 0 {
		return nil
	}
	switch codec {
	case format.Snappy:
		if n, _ := snappy.DecodedLen(src); n != len(dst) {
			err = errPageSize
		} else {
			_, err = snappy.Decode(dst, src)
		}
	case format.Gzip:
		if err = c.gzip.Reset(bytes.NewReader(src)); err == nil {
			err = readExactly(&c.gzip, dst)
		}
	case format.Brotli:
		err = readExactly(brotli.NewReader(bytes.NewReader(src)), dst)
	case format.Zstd:
		err = c.unzstd(dst, src)
	case format.Lz4:
		if !hadoopLZ4(dst, src) { // some writers used this codec for raw blocks
			err = rawLZ4(dst, src)
		}
	case format.Lz4Raw:
		err = rawLZ4(dst, src)
	default:
		return damaged("the compression %v is not supported", codec)
	}
	if err != nil {
		return damaged("a page compressed with %v: %v", codec, err)
	}
	return nil
}

func (c *codecs) unzstd(dst, src []byte) (err error) {
	if c.zstd == nil {
		c.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true))
		if err != nil {
			return err
		}
	}
	out, err := c.zstd.DecodeAll(src, dst[:0:len(dst)])
	if err == nil && len(out) != len(dst) {
		return errPageSize
	}
	copy(dst, out) // nothing to do unless the decoder has moved it
	return err
}

func (c *codecs) close() {
	if c.zstd != nil {
		c.zstd.Close()
	}
}

func readExactly(r io.Reader, dst []byte) error {
	if _, err := io.ReadFull(r, dst); err != nil {
		return err
	}
	return expectEnd(r)
}

// expectEnd reads the end of a compressed stream, which verifies its checksum.
func expectEnd(r io.Reader) error {
	switch _, err := io.ReadFull(r, make([]byte, 1)); err {
	case nil:
		return errPageSize
	case io.EOF:
		return nil
	default:
		return err
	}
}

func rawLZ4(dst, src []byte) error {
	n, err := lz4.UncompressBlock(src, dst)
	if err == nil && n != len(dst) {
		return errPageSize
	}
	return err
}

// hadoopLZ4 decodes Hadoop's framing, and reports whether src has it. Each block is its size, followed
// by one or more compressed parts with their lengths.
func hadoopLZ4(dst, src []byte) bool {
	for left := uint64(0); len(src) >= 4; { // of the block
		size := uint64(binary.BigEndian.Uint32(src))
		if src = src[4:]; left == 0 {
			if left = size; left > uint64(len(dst)) {
				return false
			}
			continue
		}
		if size > uint64(len(src)) {
			return false
		}
		n, err := lz4.UncompressBlock(src[:size], dst[:left])
		if err != nil {
			return false
		}
		dst, src, left = dst[n:], src[size:], left-uint64(n)
	}
	return len(dst)+len(src) == 0
}
