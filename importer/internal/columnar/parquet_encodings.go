package columnar

import (
	"cmp"

	"github.com/parquet-go/parquet-go/format"
)

// plainDictionary is the deprecated name of the dictionary encodings, which many writers still use.
const plainDictionary format.Encoding = 2

// A decoder sets the first n values of a vector to the next values of a page.
type decoder func(v *Vector, n int) error

// decoder returns the decoder of a page with at most count values.
func (c *chunkReader) decoder(encoding format.Encoding, data []byte, count int64) (decoder, error) {
	stored := physicalTypes[c.physical].Type
	switch {
	case encoding == format.Plain:
		return c.plain(data), nil
	case (encoding == format.RLEDictionary || encoding == plainDictionary) && c.hasDictionary:
		return c.indexed(data), nil
	case encoding == format.RLE && stored == Bool:
		in := cursor{data: data}
		runs := newHybrid(in.take(in.fixed(4)), 1)
		return func(v *Vector, n int) error {
			runs.read(v.Ints[:n])
			return runs.err
		}, nil
	case encoding == format.DeltaBinaryPacked && stored == Int:
		d := newDeltas(data, count, c.width)
		return func(v *Vector, n int) error {
			d.read(v.Ints[:n])
			return d.err
		}, nil
	case encoding == format.DeltaLengthByteArray && stored == String:
		return c.sameWidth(c.deltaLengths(data, count)), nil
	case encoding == format.DeltaByteArray && stored == String:
		return c.sameWidth(c.deltaStrings(data, count)), nil
	case encoding == format.ByteStreamSplit && c.width > 0 && len(data)%c.width == 0:
		return c.splitStreams(data), nil
	}
	return nil, damaged("a page of %v in the encoding %v", c.physical, encoding)
}

func (c *chunkReader) plain(data []byte) decoder {
	in, bit := cursor{data: data}, uint64(0)
	return func(v *Vector, n int) error {
		switch c.physical {
		case format.Boolean:
			if !unpack(v.Ints[:n], data, bit, 1) {
				return errTruncated
			}
			bit += uint64(n)
		case format.ByteArray:
			for i := range v.bytes[:n] {
				size := in.fixed(4)
				if v.bytes[i] = view(in.take(size)); size > valueMax {
					return cmp.Or(in.err, checkValue(int64(size)))
				}
			}
		default:
			if values := in.take(uint64(n) * uint64(c.width)); in.err == nil {
				decodeFixed(v, c.wide, values, c.width, n)
			}
		}
		return in.err
	}
}

func (c *chunkReader) indexed(data []byte) decoder {
	in := cursor{data: data}
	width := int(in.fixed(1))
	indexes := newHybrid(in.data, width)
	return func(v *Vector, n int) error {
		if indexes.read(c.numbers[:n]); indexes.err != nil {
			return indexes.err
		}
		return v.gather(&c.dictionary, c.wide, c.numbers[:n])
	}
}

func (c *chunkReader) splitStreams(data []byte) decoder {
	count, at := len(data)/c.width, 0
	return func(v *Vector, n int) error {
		if n > count-at {
			return errTruncated
		}
		if err := resize(c.source.mem, &c.joined, n*c.width); err != nil {
			return err
		}
		for k := range c.width {
			for i, b := range data[k*count+at:][:n] {
				c.joined[i*c.width+k] = b
			}
		}
		at += n
		decodeFixed(v, c.wide, c.joined, c.width, n)
		return nil
	}
}

func (c *chunkReader) deltaLengths(data []byte, count int64) decoder {
	lengths := newDeltas(data, count, 4)
	in := lengths.after()
	return func(v *Vector, n int) error {
		lengths.read(c.numbers[:n])
		for i, size := range c.numbers[:n] {
			if v.bytes[i] = view(in.take(uint64(size))); size > valueMax {
				return cmp.Or(in.err, checkValue(size))
			}
		}
		return cmp.Or(lengths.err, in.err)
	}
}

// deltaStrings decodes values that share a prefix with the previous one.
func (c *chunkReader) deltaStrings(data []byte, count int64) decoder {
	prefixes := newDeltas(data, count, 4)
	suffixes := c.deltaLengths(prefixes.after().data, count)
	var last []byte
	return func(v *Vector, n int) error {
		err := suffixes(v, n)
		if prefixes.read(c.numbers[:n]); err != nil || prefixes.err != nil {
			return cmp.Or(err, prefixes.err)
		}
		total, previous := int64(0), int64(len(last))
		for i, prefix := range c.numbers[:n] {
			if prefix < 0 || prefix > previous {
				return damaged("a prefix is longer than the previous value")
			}
			previous = prefix + int64(len(v.bytes[i]))
			if err := checkValue(previous); err != nil {
				return err
			}
			total += previous
		}
		if err := resize(c.source.mem, &c.joined, total); err != nil {
			return err
		}
		all, value := c.joined[:0], last
		for i, prefix := range c.numbers[:n] {
			start := len(all)
			all = append(append(all, value[:prefix]...), v.bytes[i]...)
			value = all[start:]
			v.bytes[i] = view(value)
		}
		last = append(last[:0], value...)
		return nil
	}
}

// sameWidth checks the lengths of a fixed-length column whose encoding stores them.
func (c *chunkReader) sameWidth(decode decoder) decoder {
	if c.width == 0 {
		return decode
	}
	return func(v *Vector, n int) error {
		if err := decode(v, n); err != nil {
			return err
		}
		for _, value := range v.bytes[:n] {
			if len(value) != c.width {
				return damaged("a value of %d bytes, where the type has %d", len(value), c.width)
			}
		}
		return nil
	}
}
