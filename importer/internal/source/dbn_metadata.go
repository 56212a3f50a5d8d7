package source

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"strconv"
)

const (
	dbnInstrumentID = 0 // the type of symbols that are instrument ids
	dbnSymbolMax    = 256
)

// A dbnCursor reads the metadata without keeping it in memory. After an error all values are zero.
type dbnCursor struct {
	r      *bufio.Reader
	left   int
	err    error
	buffer [dbnSymbolMax]byte
}

// take returns up to dbnSymbolMax bytes, which are valid until the next call.
func (c *dbnCursor) take(n int) []byte {
	b := c.buffer[:n]
	if c.left -= n; c.err == nil {
		_, c.err = io.ReadFull(c.r, b)
	}
	if c.left < 0 || c.err == io.EOF {
		c.err = io.ErrUnexpectedEOF
	}
	if c.err != nil {
		clear(b)
	}
	return b
}

func (c *dbnCursor) skip(n int64) {
	if c.err != nil {
		return
	}
	if n <= int64(c.left) {
		c.left -= int(n)
		if _, c.err = c.r.Discard(int(n)); c.err != io.EOF {
			return
		}
	}
	c.err = io.ErrUnexpectedEOF
}

func (c *dbnCursor) u32() uint32 { return binary.LittleEndian.Uint32(c.take(4)) }

// dbnText returns a string that ends at its first zero byte.
func dbnText(b []byte) string {
	b, _, _ = bytes.Cut(b, []byte{0})
	return string(b)
}

func (t *dbnTable) metadata(c *dbnCursor, version byte) error {
	b, at := c.take(dbnFixed), 42
	if version == 1 {
		at += 8
	}
	t.symbols = dbnSymbols{instruments: map[uint32]*dbnInstrument{}}
	idIn, idOut := b[at] == dbnInstrumentID, b[at+1] == dbnInstrumentID
	if b[at+2] != 0 {
		t.extra = 8
	}
	width := dbnSymbolV1
	if version > 1 {
		width = int(binary.LittleEndian.Uint16(b[at+3:]))
	}
	if width > dbnSymbolMax {
		return fmt.Errorf("symbols of %d bytes; the limit is %d", width, dbnSymbolMax)
	}
	if n := c.u32(); n != 0 {
		return fmt.Errorf("a schema definition of %d bytes, which is not supported", n)
	}
	for range 3 {
		c.skip(int64(c.u32()) * int64(width))
	}
	for n := c.u32(); n > 0 && c.err == nil; n-- {
		requested := dbnText(c.take(width))
		for k := c.u32(); k > 0 && c.err == nil; k-- {
			interval := dbnInterval{c.u32(), c.u32(), requested}
			digits := dbnText(c.take(width))
			if !idOut {
				digits, interval.symbol = requested, digits
			}
			id, err := strconv.ParseUint(digits, 10, 32)
			named := interval.symbol != "" && (!idIn || interval.symbol != digits) // not one id for another
			if err == nil && named && (idIn || idOut) && c.err == nil {
				c.err = t.symbols.addInterval(uint32(id), interval)
			}
		}
	}
	t.symbols.inverse = !idOut
	c.skip(int64(c.left))
	return c.err
}
