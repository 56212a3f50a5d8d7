package columnar

// unpack reads integers of a width from a bit position on, the least significant bit first. It reports
// whether src has all of them.
func unpack(dst []int64, src []byte, bit, width uint64) bool {
	if bit+uint64(len(dst))*width > 8*uint64(len(src)) {
		return false
	}
	mask := uint64(1)<<width - 1
	for i := range dst {
		rest, shift := src[bit/8:], bit%8
		if len(rest) < 9 {
			var padded [9]byte
			copy(padded[:], rest)
			rest = padded[:]
		}
		dst[i] = int64((le.Uint64(rest)>>shift | uint64(rest[8])<<(63-shift)<<1) & mask)
		bit += width
	}
	return true
}

// A hybrid decodes the RLE and bit-packing hybrid encoding, without expanding runs in advance.
type hybrid struct {
	cursor
	width  uint64
	left   uint64 // values of the current run
	value  int64  // of a repeated run
	packed bool
	run    []byte
	bit    uint64
}

func newHybrid(data []byte, width int) hybrid {
	h := hybrid{cursor: cursor{data: data}, width: uint64(width)}
	if width > 32 {
		h.fail(damaged("indexes of %d bits", width))
	}
	return h
}

func (h *hybrid) read(dst []int64) {
	for len(dst) > 0 && h.err == nil {
		if h.left == 0 {
			head := h.uvarint()
			if h.left, h.packed = min(head>>1, 1<<32), head&1 != 0; h.packed {
				// Some writers omit the padding of the last run.
				h.run, h.bit, h.left = h.take(min(h.left*h.width, uint64(len(h.data)))), 0, 8*h.left
			} else {
				h.value = int64(h.fixed(int(h.width+7) / 8))
			}
		}
		n := min(h.left, uint64(len(dst)))
		if !h.packed {
			for i := range dst[:n] {
				dst[i] = h.value
			}
		} else if !unpack(dst[:n], h.run, h.bit, h.width) {
			h.fail(errTruncated)
		}
		dst, h.left, h.bit = dst[n:], h.left-n, h.bit+n*h.width
	}
}

// deltas decodes DELTA_BINARY_PACKED.
type deltas struct {
	cursor
	miniblocks, size uint64 // in a block, and values in each
	count            uint64 // values that are left
	first            bool   // the next value is that of the header
	last, least      int64
	overflow         uint // bits of an int64 that the type lacks

	widths           []byte // of the block's remaining miniblocks
	run              []byte
	left, width, bit uint64 // of the current miniblock
}

// newDeltas reads the header of at most limit integers of a size in bytes.
func newDeltas(data []byte, limit int64, size int) *deltas {
	d := &deltas{cursor: cursor{data: data}, first: true, overflow: uint(64 - 8*size)}
	block := d.uvarint()
	d.miniblocks, d.count, d.last = d.uvarint(), d.uvarint(), d.varint()
	if d.miniblocks > 0 {
		d.size = block / d.miniblocks
	}
	if d.size == 0 || d.size%8 != 0 || block > 1<<32 || d.count > uint64(limit) {
		d.fail(damaged("an invalid header of delta-encoded values"))
	}
	return d
}

func (d *deltas) nextMiniblock() {
	if len(d.widths) == 0 {
		if d.least, d.widths = d.varint(), d.take(d.miniblocks); d.err != nil {
			return
		}
	}
	if d.width, d.widths = uint64(d.widths[0]), d.widths[1:]; d.width > 64 {
		d.fail(damaged("deltas of %d bits", d.width))
	}
	d.run, d.left, d.bit = d.take(min(d.size*d.width/8, uint64(len(d.data)))), d.size, 0
}

func (d *deltas) read(dst []int64) {
	if uint64(len(dst)) > d.count {
		d.fail(errTruncated)
		return
	}
	if d.count -= uint64(len(dst)); d.first {
		dst[0], dst, d.first = d.last<<d.overflow>>d.overflow, dst[1:], false
	}
	for len(dst) > 0 && d.err == nil {
		if d.left == 0 {
			d.nextMiniblock()
			continue
		}
		n := min(d.left, uint64(len(dst)))
		if !unpack(dst[:n], d.run, d.bit, d.width) {
			d.fail(errTruncated)
		}
		for i, delta := range dst[:n] {
			d.last += d.least + delta
			dst[i] = d.last << d.overflow >> d.overflow
		}
		dst, d.left, d.bit = dst[n:], d.left-n, d.bit+n*d.width
	}
}

// after returns the data that follows the values. Call it before read.
func (d deltas) after() cursor {
	for n := uint64(1); n < d.count && d.err == nil; n += d.size {
		d.nextMiniblock()
	}
	return d.cursor
}
