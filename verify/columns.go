package verify

import (
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/fieldname"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"github.com/klauspost/crc32"
)

// columns walks the body of a column file: the columns with the zeros before
// each, and the footer.
func (w *segmentWalk) columns() error {
	raw, err := w.findFooter()
	if err != nil {
		return err
	}
	s := w.schema
	if w.footer != nil {
		s = w.footer.Meta.Schema
	}
	if s == nil {
		w.put(Range{Length: w.src.size - headerSize, Meaning: "columns and footer", Class: Data, Check: None})
		w.miss(KindFooter, "no footer at the end has crc %08x", w.header.CRC)
		return nil
	}
	if s.Width() != int(w.header.Width) {
		w.fail("width", KindHeader, "records of the schema have %d", s.Width())
	}
	geo, ok := segment.Locate(s, segment.Columns, w.count)
	if !ok || geo.Size > w.src.size {
		w.put(Range{Length: w.src.size - headerSize, Meaning: "columns and footer", Class: Data, Check: None})
		w.miss(KindSize, "%d records need %d bytes, there are %d", w.count, geo.Size, w.src.size)
		return nil
	}
	for c := range 1 + s.NumFields() {
		if err := w.zeros(geo.Offset(c)); err != nil {
			return err
		}
		if err := w.column(s, c); err != nil {
			return err
		}
	}
	if err := w.zeros(geo.Footer); err != nil {
		return err
	}
	if w.footer == nil {
		w.put(Range{Length: geo.Size - geo.Footer, Meaning: "footer", Class: Meta, Check: Bad, kind: KindFooter,
			Detail: fmt.Sprintf("no footer at the end has crc %08x", w.header.CRC)})
	} else {
		w.putFooter(raw)
	}
	w.tail()
	return nil
}

// findFooter searches for the footer that the header's CRC is of: it ends the
// file, or a packed one's is where the header says.
func (w *segmentWalk) findFooter() ([]byte, error) {
	packed := w.header.Layout() == segment.Packed
	size := min(w.src.size-headerSize, streamEntry+columnsMax*columnEntry)
	at := w.src.size - size
	if packed {
		at = w.header.FooterAt
		size = min(max(w.src.size-at, 0), streamEntry+columnsMax*columnEntry)
	}
	tail := make([]byte, size)
	if err := w.src.read(tail, at); err != nil {
		return nil, err
	}
	for n := 1; n <= columnsMax && streamEntry+n*columnEntry <= len(tail); n++ {
		b := tail[:streamEntry+n*columnEntry]
		if !packed {
			b = tail[len(tail)-len(b):]
		}
		if crc32.ChecksumIEEE(b) != w.header.CRC {
			continue
		}
		if f, err := segment.DecodeFooter(b); err == nil {
			w.footer = f
			return b, nil
		}
	}
	return nil, nil
}

// zeros walks the padding up to offset to.
func (w *segmentWalk) zeros(to int64) error {
	bad := int64(-1)
	at := w.end()
	err := w.src.each(at, to-at, func(b []byte) {
		for _, c := range b {
			if c != 0 && bad < 0 {
				bad = at
			}
			at++
		}
	})
	if err != nil {
		return err
	}
	r := Range{Length: to - w.end(), Meaning: "padding", Class: Meta, Check: OK}
	if bad >= 0 {
		r.Check, r.kind, r.Detail = Bad, KindPadding, fmt.Sprintf("byte %d is not zero", bad)
	}
	w.put(r)
	return nil
}

// column walks column c: 0 is ts, then the fields as declared.
func (w *segmentWalk) column(s *schema.Schema, c int) error {
	field := columnField(s, c)
	size := int64(w.count) * int64(field.Kind.Size())
	x := newExtent(field.Kind)
	sum := uint32(0)
	err := w.src.each(w.end(), size, func(b []byte) {
		sum = crc32.Update(sum, crc32.IEEETable, b)
		x.add(b)
	})
	if err != nil {
		return err
	}
	r := Range{Length: size, Meaning: "column " + fieldname.Describe(field.Name), Class: Data, Check: None,
		Value: fmt.Sprintf("%d %v", w.count, field.Kind)}
	if w.footer != nil {
		r.Check = OK
		r = w.compared(r, c, sum, x)
	}
	w.put(r)
	if c == 0 && r.Check == OK {
		w.agree(x)
	}
	return nil
}

// compared returns the range of column c, which is bad unless its bytes and values are
// what the footer says.
func (w *segmentWalk) compared(r Range, c int, sum uint32, x extent) Range {
	want, field := w.footer.Columns[c], columnField(w.footer.Meta.Schema, c)
	lo, hi := x.value(x.lo), x.value(x.hi)
	switch {
	case sum != want.CRC:
		r.Check, r.kind = Bad, KindColumn
		r.Detail = fmt.Sprintf("crc is %08x, the footer says %08x", sum, want.CRC)
	case lo != want.Min || hi != want.Max:
		r.Check, r.kind = Bad, KindColumn
		r.Detail = fmt.Sprintf("values are %s to %s, the footer says %s to %s",
			field.AppendValue(nil, lo), field.AppendValue(nil, hi),
			field.AppendValue(nil, want.Min), field.AppendValue(nil, want.Max))
	}
	return r
}

func columnField(s *schema.Schema, c int) schema.Field {
	if c == 0 {
		return schema.Field{Name: "ts", Kind: schema.I64}
	}
	return s.Field(c - 1)
}

// putFooter describes a footer, whose CRC was found right.
func (w *segmentWalk) putFooter(b []byte) {
	s := w.footer.Meta.Schema
	if s.Tag(w.footer.Meta.ID) != w.header.Tag {
		w.fail("tag", KindHeader, "id and columns of the footer make %08x", s.Tag(w.footer.Meta.ID))
	}
	if w.quiet {
		w.put(Range{Length: int64(len(b)), Meaning: "footer", Class: Meta, Check: OK})
		return
	}
	footer, entries := footerFields, entryFields
	if w.header.Layout() == segment.Packed {
		footer, entries = packedFooterFields, packedEntryFields
	}
	for _, f := range footer {
		w.put(Range{Length: f.len, Meaning: "footer " + f.name, Class: Meta, Check: OK,
			Value: footerValue(f, b[f.off:f.off+f.len])})
	}
	for c := range w.footer.Columns {
		entry := b[streamEntry+c*columnEntry:]
		for _, f := range entries {
			name := fieldname.Describe(columnField(s, c).Name)
			w.put(Range{Length: f.len, Meaning: name + " " + f.name, Class: Meta, Check: OK,
				Value: entryValue(columnField(s, c).Kind, f, entry[f.off:f.off+f.len])})
		}
	}
}

func footerValue(f fieldAt, b []byte) string {
	switch f.name {
	case "id":
		return fmt.Sprintf("%x", b)
	case "unit":
		return schema.Unit(b[0]).String()
	case "zeros":
		return ""
	}
	return strconv.FormatUint(unsigned(b), 10)
}

func entryValue(k schema.Kind, f fieldAt, b []byte) string {
	switch f.name {
	case "min", "max":
		if k == schema.U64 {
			return strconv.FormatUint(unsigned(b), 10)
		}
		return strconv.FormatInt(int64(unsigned(b)), 10)
	case "name":
		return strings.TrimRight(string(b), "\x00")
	case "crc":
		return fmt.Sprintf("%08x", unsigned(b))
	case "kind":
		return schema.Kind(b[0]).String()
	case "zeros":
		return ""
	}
	return strconv.FormatUint(unsigned(b), 10)
}

// An extent is the smallest and largest of values of one kind, and whether they
// ever decreased. Inside it values are signed and in their order: a U64 has its
// highest bit turned.
type extent struct {
	kind   schema.Kind
	lo, hi int64
	last   int64
	sorted bool
}

func newExtent(k schema.Kind) extent {
	return extent{kind: k, lo: math.MaxInt64, hi: math.MinInt64, last: math.MinInt64, sorted: true}
}

// value turns lo or hi back into the value's bits.
func (e *extent) value(v int64) int64 {
	if e.kind == schema.U64 {
		return v ^ math.MinInt64
	}
	return v
}

// add takes in whole values.
func (e *extent) add(b []byte) {
	le := binary.LittleEndian
	switch e.kind {
	case schema.I8:
		for _, c := range b {
			e.one(int64(int8(c)))
		}
	case schema.U8:
		for _, c := range b {
			e.one(int64(c))
		}
	case schema.I16:
		for ; len(b) >= 2; b = b[2:] {
			e.one(int64(int16(le.Uint16(b))))
		}
	case schema.U16:
		for ; len(b) >= 2; b = b[2:] {
			e.one(int64(le.Uint16(b)))
		}
	case schema.I32:
		for ; len(b) >= 4; b = b[4:] {
			e.one(int64(int32(le.Uint32(b))))
		}
	case schema.U32:
		for ; len(b) >= 4; b = b[4:] {
			e.one(int64(le.Uint32(b)))
		}
	case schema.I64:
		e.addWords(b, 0)
	case schema.U64:
		e.addWords(b, math.MinInt64)
	}
}

// addWords is one for each 64-bit value, after turning some bits. Most bytes of a stream pass it, so it keeps its
// state in registers.
func (e *extent) addWords(b []byte, turned int64) {
	lo, hi, last, falls := e.lo, e.hi, e.last, int64(0)
	for ; len(b) >= 8; b = b[8:] {
		v := int64(binary.LittleEndian.Uint64(b)) ^ turned
		lo, hi = min(lo, v), max(hi, v)
		falls |= max(last, v) ^ v
		last = v
	}
	e.lo, e.hi, e.last, e.sorted = lo, hi, last, e.sorted && falls == 0
}

func (e *extent) one(v int64) {
	e.lo, e.hi = min(e.lo, v), max(e.hi, v)
	e.sorted = e.sorted && e.last <= v
	e.last = v
}
