package verify

import (
	"fmt"

	"example.com/ledger/internal/format/fieldname"
	"github.com/klauspost/crc32"
)

// packedColumns walks the body of a packed file. Its columns are where the footer says.
func (w *segmentWalk) packedColumns() error {
	h := w.header
	raw, err := w.findFooter()
	if err != nil {
		return err
	}
	end := h.FooterAt + streamEntry // at least
	if w.schema != nil {
		end = h.Size(w.schema)
	}
	if w.footer == nil && end > w.src.size {
		w.put(Range{Length: w.src.size - headerSize, Meaning: "columns and footer", Class: Data, Check: None})
		w.miss(KindSize, "the footer is at %d, and there are %d bytes", h.FooterAt, w.src.size)
		return nil
	}
	why := fmt.Sprintf("crc is not %08x", h.CRC)
	if w.footer != nil {
		_, err := w.footer.Locate(h)
		if err == nil {
			return w.located(raw)
		}
		why, end = detailOf(err), h.FooterAt+int64(len(raw))
	} else if w.schema == nil {
		end = w.src.size
	}
	w.put(Range{Length: h.FooterAt - headerSize, Meaning: "columns", Class: Data, Check: None})
	w.put(Range{Length: end - h.FooterAt, Meaning: "footer", Class: Meta, Check: Bad, kind: KindFooter, Detail: why})
	w.tail()
	return nil
}

// located walks the columns of a packed file, whose footer is right.
func (w *segmentWalk) located(footer []byte) error {
	if width := w.footer.Meta.Schema.Width(); width != int(w.header.Width) {
		w.fail("width", KindHeader, "records of the schema have %d", width)
	}
	for c := range w.footer.Columns {
		if err := w.storedColumn(c); err != nil {
			return err
		}
	}
	w.putFooter(footer)
	w.tail()
	return nil
}

// storedColumn walks column c of a packed file, which may be plain.
func (w *segmentWalk) storedColumn(c int) error {
	info, field := w.footer.Columns[c], columnField(w.footer.Meta.Schema, c)
	from, sum := w.end(), uint32(0)
	err := w.src.each(from, info.Size, func(b []byte) { sum = crc32.Update(sum, crc32.IEEETable, b) })
	if err != nil {
		return err
	}
	r := Range{Length: info.Size, Meaning: "column " + fieldname.Describe(field.Name), Class: Data, Check: OK,
		Value: fmt.Sprintf("%d %v", w.count, field.Kind)}
	x := newExtent(field.Kind)
	plain := int64(w.count) * int64(field.Kind.Size())
	switch {
	case sum != info.CRC:
		w.put(w.compared(r, c, sum, x))
		return nil
	case info.Packed:
		err = w.blocks(&r, &x)
	default:
		r.Length = plain
		err = w.src.each(from, plain, x.add)
	}
	if err != nil {
		return err
	}
	if r.Check == OK {
		r = w.compared(r, c, sum, x)
	}
	w.put(r)
	if c == 0 && r.Check == OK {
		w.agree(x)
	}
	return w.zeros(from + info.Size)
}

// blocks reads the packed column that begins where the last range ends: x gets its
// values. It puts a range for the directory, and r becomes what follows it.
func (w *segmentWalk) blocks(r *Range, x *extent) error {
	p := packedColumn{kind: x.kind, count: w.count, directory: make([]byte, directorySize(w.count))}
	from := w.end()
	if err := w.src.read(p.directory, from); err != nil {
		return err
	}
	err := p.each(func(b []byte, at int64) error {
		if err := w.src.ctx.Err(); err != nil {
			return err
		}
		return w.src.read(b, from+at)
	}, func([]byte) {})
	*x = p.seen
	if err != nil {
		return err
	}
	if p.bad == "" && p.end != r.Length {
		p.bad = fmt.Sprintf("blocks end at %d of %d bytes", p.end, r.Length)
	}
	if p.bad != "" {
		r.Check, r.kind, r.Detail = Bad, KindColumn, p.bad
		return nil
	}
	w.put(Range{Length: int64(len(p.directory)), Meaning: "directory of " + r.Meaning, Class: Meta, Check: OK,
		Value: fmt.Sprintf("%s of %d to %d bits", r.Value, p.least, p.most)})
	r.Length, r.Value = r.Length-int64(len(p.directory)), ""
	return nil
}
