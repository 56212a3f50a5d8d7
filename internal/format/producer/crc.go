package producer

import (
	"encoding/binary"
	"hash/crc64"
	"sync"
)

var ecma = crc64.MakeTable(crc64.ECMA)

const (
	laneBytes = 1024
	laneSum   = 4 * laneBytes // what update takes at once
)

// lanes are what four checksums need that are made side by side: each step of one waits for
// its last, which leaves a processor idle for most of the time. As sums are linear, that of
// two parts is the first one's, moved over as many zeros as the second has, and the
// second's.
type lanes struct {
	step [8][256]uint64 // of 8 bytes: what each of them does to the sum
	move [8][256]uint64 // of laneBytes zeros, for each byte of the sum
}

var newLanes = sync.OnceValue(func() *lanes {
	l := new(lanes)
	l.step[0] = *ecma
	for i := range 256 {
		for k := 1; k < 8; k++ {
			before := l.step[k-1][i]
			l.step[k][i] = ecma[before&0xff] ^ before>>8
		}
	}
	for bit := range 64 {
		moved := uint64(1) << bit
		for range laneBytes / 8 {
			moved = l.next(moved)
		}
		for i := range 256 {
			if i>>(bit%8)&1 != 0 {
				l.move[bit/8][i] ^= moved
			}
		}
	}
	return l
})

func (l *lanes) next(v uint64) uint64 {
	return l.step[7][v&0xff] ^ l.step[6][v>>8&0xff] ^ l.step[5][v>>16&0xff] ^ l.step[4][v>>24&0xff] ^
		l.step[3][v>>32&0xff] ^ l.step[2][v>>40&0xff] ^ l.step[1][v>>48&0xff] ^ l.step[0][v>>56]
}

func (l *lanes) moved(v uint64) uint64 {
	return l.move[0][v&0xff] ^ l.move[1][v>>8&0xff] ^ l.move[2][v>>16&0xff] ^ l.move[3][v>>24&0xff] ^
		l.move[4][v>>32&0xff] ^ l.move[5][v>>40&0xff] ^ l.move[6][v>>48&0xff] ^ l.move[7][v>>56]
}

// updateLanes is crc64.Update with the ECMA polynomial, where no instruction multiplies such.
func updateLanes(sum uint64, p []byte) uint64 {
	for ; len(p) >= laneSum; p = p[laneSum:] {
		sum = newLanes().update(sum, (*[laneSum]byte)(p))
	}
	if len(p) >= 8 { // package crc64 would take a short rest a byte at a time
		l := newLanes()
		for sum = ^sum; len(p) >= 8; p = p[8:] {
			sum = l.next(sum ^ binary.LittleEndian.Uint64(p))
		}
		sum = ^sum
	}
	if len(p) == 0 {
		return sum
	}
	return crc64.Update(sum, ecma, p)
}

// update is crc64.Update for exactly laneSum bytes.
func (l *lanes) update(sum uint64, p *[laneSum]byte) uint64 {
	le := binary.LittleEndian
	t := &l.step
	a, b, c, d := ^sum, uint64(0), uint64(0), uint64(0)
	for i := 0; i < laneBytes; i += 8 { // next, four times: the compiler doesn't inline it
		a ^= le.Uint64(p[i:])
		b ^= le.Uint64(p[laneBytes+i:])
		c ^= le.Uint64(p[2*laneBytes+i:])
		d ^= le.Uint64(p[3*laneBytes+i:])
		a = t[7][a&0xff] ^ t[6][a>>8&0xff] ^ t[5][a>>16&0xff] ^ t[4][a>>24&0xff] ^
			t[3][a>>32&0xff] ^ t[2][a>>40&0xff] ^ t[1][a>>48&0xff] ^ t[0][a>>56]
		b = t[7][b&0xff] ^ t[6][b>>8&0xff] ^ t[5][b>>16&0xff] ^ t[4][b>>24&0xff] ^
			t[3][b>>32&0xff] ^ t[2][b>>40&0xff] ^ t[1][b>>48&0xff] ^ t[0][b>>56]
		c = t[7][c&0xff] ^ t[6][c>>8&0xff] ^ t[5][c>>16&0xff] ^ t[4][c>>24&0xff] ^
			t[3][c>>32&0xff] ^ t[2][c>>40&0xff] ^ t[1][c>>48&0xff] ^ t[0][c>>56]
		d = t[7][d&0xff] ^ t[6][d>>8&0xff] ^ t[5][d>>16&0xff] ^ t[4][d>>24&0xff] ^
			t[3][d>>32&0xff] ^ t[2][d>>40&0xff] ^ t[1][d>>48&0xff] ^ t[0][d>>56]
	}
	return ^(l.moved(l.moved(l.moved(a)^b)^c) ^ d)
}
