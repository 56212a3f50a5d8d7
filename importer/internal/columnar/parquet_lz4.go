package columnar

import (
	"encoding/binary"

	"github.com/parquet-go/parquet-go/compress"
	"github.com/pierrec/lz4/v4"
)

// sparkLZ4 is the library's codec for Hadoop's LZ4, which lacks the blocks of several parts that Spark writes.
type sparkLZ4 struct{ compress.Codec }

// Decode implements compress.Codec. dst has the size that the page declares.
func (c sparkLZ4) Decode(dst, src []byte) ([]byte, error) {
	if hadoopLZ4(dst, src) {
		return dst, nil
	}
	return c.Codec.Decode(dst, src) // some writers used this codec for raw blocks
}

// hadoopLZ4 decodes Hadoop's framing, and reports whether src has it. Each block is its size, followed
// by one or more compressed parts with their lengths.
func hadoopLZ4(dst, src []byte) bool {
	for left := uint64(0); len(src) >= 4; { // of the block
		size := uint64(binary.BigEndian.Uint32(src))
		src = src[4:]
		if left == 0 {
			left = size
			if left > uint64(len(dst)) {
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
