package digits

import "encoding/binary"

// PutEach stores each value and a comma at buf[at[i]:], and advances at[i] past them. Each value
// needs 1+Space bytes.
func PutEach(buf []byte, at []uint32, values []int64, scale uint8, unsigned bool) {
	for i := 0; i < len(values); {
		if scale == 0 {
			i += putIntegers(buf, at[i:], values[i:])
		} else if scale <= 8 {
			i += putDecimals(buf, at[i:], values[i:], scale)
		}
		for ; i < len(values) && (scale > 8 || uint64(values[i]) >= 1e16); i++ {
			v, n := uint64(values[i]), int(at[i])
			if !unsigned && values[i] < 0 {
				buf[n], n, v = '-', n+1, -v
			}
			n += Put((*[Space]byte)(buf[n:n+Space]), v, scale)
			buf[n], at[i] = ',', uint32(n+1)
		}
	}
}

// putIntegers handles the leading values from 0 to below 10^16, and returns their count. Its loop
// has no call, so that its variables stay in registers.
func putIntegers(buf []byte, at []uint32, values []int64) int {
	at = at[:len(values)]
	for i, value := range values {
		v, start := uint64(value), uint(at[i])
		d := (*[Space]byte)(buf[start : start+Space])
		var n uint
		switch {
		case v < 1e8:
			n = lead(d, Eight(uint32(v)), 0)
		case v < 1e16:
			n = lead(d, Eight(uint32(v/1e8)), 0)
			binary.LittleEndian.PutUint64(d[n&15:], Eight(uint32(v%1e8)))
			n += 8
		default:
			return i
		}
		d[n%Space], at[i] = ',', uint32(start+n+1)
	}
	return len(values)
}

// putDecimals is putIntegers for a scale from 1 to 8.
func putDecimals(buf []byte, at []uint32, values []int64, scale uint8) int {
	at = at[:len(values)]
	for i, value := range values {
		v, start := uint64(value), uint(at[i])
		d := (*[Space]byte)(buf[start : start+Space])
		var n uint
		var low uint64
		switch {
		case scale < 8 && v < 1e8:
			low = Eight(uint32(v))
			n = lead(d, low, scale)
		case v < 1e16:
			low, n = Eight(uint32(v%1e8)), lead(d, Eight(uint32(v/1e8)), 0)
			binary.LittleEndian.PutUint64(d[n&15:], low)
			n += 8
		default:
			return i
		}
		point := (n - uint(scale)) & 15
		binary.LittleEndian.PutUint64(d[point+1:], low>>((64-8*scale)&63))
		d[point], d[(n+1)%Space], at[i] = '.', ',', uint32(start+n+2)
	}
	return len(values)
}
