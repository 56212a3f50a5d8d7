package table

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/packed"
)

// A block has its columns one after the other. Each value is least + step*n, because prices and quantities are usually
// multiples of a tick:
//
//	varint   least
//	uvarint  step. If it is 0, all values are equal, and the column ends here.
//	         In a full block, a byte with the width in bits follows, and then each n as package packed stores it.
//	         In a shorter block, each n follows as a uvarint, so that a small table stays small.

const valueBits, valueBytes = 64, 8

func appendColumn(dst []byte, values []int64) []byte {
	least, step := slices.Min(values), uint64(0)
	for _, v := range values {
		if step != 1 {
			step = greatestDivisor(step, uint64(v-least))
		}
	}
	dst = binary.AppendUvarint(binary.AppendVarint(dst, least), step)
	if step == 0 {
		return dst
	}
	if len(values) < BlockRows {
		for _, v := range values {
			dst = binary.AppendUvarint(dst, uint64(v-least)/step)
		}
		return dst
	}
	plain := make([]byte, 0, BlockRows*valueBytes)
	for _, v := range values {
		plain = binary.LittleEndian.AppendUint64(plain, uint64(v-least)/step)
	}
	width := packed.Width(bits.Len64(uint64(slices.Max(values)-least)/step), valueBits)
	narrow := make([]byte, packed.Size(width))
	packed.Pack(narrow, plain, 0, width, valueBits)
	return append(append(dst, byte(width)), narrow...)
}

func greatestDivisor(a, b uint64) uint64 {
	for a != 0 {
		a, b = b%a, a
	}
	return b
}

// A Block has some rows of a table, still packed. Several goroutines may decode it at once.
type Block struct {
	Rows int

	columns []column
	size    int
}

type column struct {
	least int64
	step  uint64
	width int    // 0 in a short block
	data  []byte // each n
}

// parseBlock finds the columns of a block, so that Decode cannot fail.
func parseBlock(content []byte, rows, columns int) (Block, error) {
	b := Block{Rows: rows, columns: make([]column, columns), size: len(content)}
	for i := range b.columns {
		var ok bool
		b.columns[i], content, ok = cutColumn(content, rows)
		if !ok {
			return Block{}, corrupt("a malformed column")
		}
	}
	if len(content) > 0 {
		return Block{}, corrupt("bytes after the columns of a block")
	}
	return b, nil
}

func cutColumn(content []byte, rows int) (c column, rest []byte, ok bool) {
	least, n := binary.Varint(content)
	if n <= 0 {
		return c, nil, false
	}
	step, m := binary.Uvarint(content[n:])
	if m <= 0 {
		return c, nil, false
	}
	c, rest = column{least: least, step: step}, content[n+m:]
	switch {
	case step == 0:
		return c, rest, true
	case rows < BlockRows:
		end := 0
		for range rows {
			_, n := binary.Uvarint(rest[end:])
			if n <= 0 {
				return c, nil, false
			}
			end += n
		}
		c.data = rest[:end]
		return c, rest[end:], true
	case len(rest) == 0 || rest[0] == 0 || !packed.Valid(int(rest[0]), valueBits):
		return c, nil, false
	}
	c.width = int(rest[0])
	end := 1 + packed.Size(c.width)
	if end > len(rest) {
		return c, nil, false
	}
	c.data = slices.Clone(rest[1:end]) // package packed needs aligned bytes
	return c, rest[end:], true
}

// Size returns about how much memory the block takes, in bytes.
func (b Block) Size() int {
	const columnBytes = 48
	return b.size + len(b.columns)*columnBytes
}

// Decode returns the first count columns. It uses the memory of dst, which is nil or an earlier result.
func (b Block) Decode(dst [][]int64, count int) [][]int64 {
	dst = slices.Grow(dst[:0], count)[:count]
	var plain []byte
	for i, c := range b.columns[:count] {
		values := slices.Grow(dst[i][:0], b.Rows)[:b.Rows]
		switch {
		case c.step == 0:
			for row := range values {
				values[row] = c.least
			}
		case c.width == 0:
			rest := c.data
			for row := range values {
				n, length := binary.Uvarint(rest)
				values[row], rest = c.least+int64(n*c.step), rest[length:]
			}
		default:
			plain = slices.Grow(plain[:0], BlockRows*valueBytes)[:BlockRows*valueBytes]
			view := packed.View{Bits: c.data, Width: c.width, Size: valueBits}
			view.Unpack(plain, 0)
			for row := range values {
				values[row] = c.least + int64(binary.LittleEndian.Uint64(plain[row*valueBytes:])*c.step)
			}
		}
		dst[i] = values
	}
	return dst
}
