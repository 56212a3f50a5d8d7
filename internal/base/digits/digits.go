// Package digits prints and parses integers and decimals eight digits at a time.
//
// Unlike strconv, its functions may overwrite spare capacity after the text that they append.
package digits

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// Space is the capacity that printing one number uses.
const Space = 32

const zeros = 0x3030303030303030 // "00000000"

// four holds the text of each number below 10,000, with the first digit in the lowest byte.
var four [10_000]uint32

func init() {
	for i := range uint32(len(four)) {
		four[i] = i/1000 | i/100%10<<8 | i/10%10<<16 | i%10<<24 | zeros>>32
	}
}

// Eight returns the eight digits of v < 10^8, to be stored in little-endian order.
func Eight(v uint32) uint64 {
	high := v / 10_000
	return uint64(four[high]) | uint64(four[v-high*10_000])<<32
}

// lead stores eight digits without their leading zeros, but at least keep+1 digits, and returns their count.
func lead(d *[Space]byte, text uint64, keep uint8) uint {
	skip := uint(bits.TrailingZeros64(text^zeros|1<<56>>(8*keep&63))) & 56
	binary.LittleEndian.PutUint64(d[:], text>>skip)
	return 8 - skip/8
}

// Put stores v / 10^scale with scale decimals, at most 18, and returns the length of the text.
func Put(d *[Space]byte, v uint64, scale uint8) int {
	var n uint
	var low uint64
	switch {
	case v < 1e8 && scale < 8:
		low = Eight(uint32(v))
		n = lead(d, low, scale)
	case v < 1e16 && scale < 16:
		low = Eight(uint32(v % 1e8))
		n = lead(d, Eight(uint32(v/1e8)), max(scale, 8)-8)
		binary.LittleEndian.PutUint64(d[n&15:], low)
		n += 8
	default:
		low = Eight(uint32(v % 1e8))
		n = lead(d, Eight(uint32(v/1e16)), max(scale, 16)-16)
		binary.LittleEndian.PutUint64(d[n&15:], Eight(uint32(v/1e8%1e8)))
		binary.LittleEndian.PutUint64(d[n&15+8:], low)
		n += 16
	}
	if scale == 0 {
		return int(n)
	}
	point := n - uint(scale)
	if scale <= 8 {
		binary.LittleEndian.PutUint64(d[point+1:], low>>((64-8*scale)&63))
	} else {
		for i := n; i > point; i-- {
			d[i] = d[i-1]
		}
	}
	d[point] = '.'
	return int(n + 1)
}

// AppendUint appends what Put stores.
func AppendUint(b []byte, v uint64, scale uint8) []byte {
	b = slices.Grow(b, Space)
	return b[:len(b)+Put((*[Space]byte)(b[len(b):len(b)+Space]), v, scale)]
}

// AppendInt is AppendUint for signed values.
func AppendInt(b []byte, v int64, scale uint8) []byte {
	b = slices.Grow(b, 1+Space)
	sign := v >> 63
	n := len(b) - int(sign)
	b[:len(b)+1][len(b)] = '-' // overwritten unless v is negative
	return b[:n+Put((*[Space]byte)(b[n:n+Space]), uint64(v^sign-sign), scale)]
}

// Parse adds the decimal digits at the start of text to the end of v, and returns how many there were. The
// caller limits the length of text so that the result cannot overflow.
func Parse(v int64, text string) (_ int64, count int) {
	const highs = 0xf0f0f0f0f0f0f0f0
	for ; count+8 <= len(text); count += 8 {
		s := text[count : count+8]
		x := uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 |
			uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
		if x&highs != zeros || (x+0x0606060606060606)&highs != zeros {
			break
		}
		x = (x - zeros) * (1 + 10<<8) >> 8 & 0x00ff00ff00ff00ff // pairs of digits
		x = x * (1 + 100<<16) >> 16 & 0x0000ffff0000ffff        // groups of four
		v = v*1e8 + int64(x*(1+10000<<32)>>32)
	}
	for ; count < len(text) && text[count]-'0' <= 9; count++ {
		v = 10*v + int64(text[count]-'0')
	}
	return v, count
}
