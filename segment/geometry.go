package segment

import (
	"example.com/ledger/internal/base/packed"
	"example.com/ledger/schema"
)

// A Geometry is the offsets of a file's parts. It follows from the schema, the
// layout and the number of records, and in a packed file from the footer.
type Geometry struct {
	Layout Layout
	Count  uint64 // records
	Width  int    // of a record in row form, bytes
	// Column has the offset of each column in the file: ts, then the fields. Of
	// a row file it has the offset of the value in the first record. A schema with
	// IDs can have more columns than this holds: Offset knows them all.
	Column [1 + schema.MaxFields]int64
	Footer int64 // its offset in the file; of a row file, the end of the records
	Size   int64 // of the file, bytes

	more [schema.ColumnsMax - schema.MaxFields]int64 // continues Column
}

// Offset returns the offset of column c in the file: 0 is ts, and c is field c-1. It panics outside
// 0 ≤ c ≤ schema.ColumnsMax.
func (g *Geometry) Offset(c int) int64 { return *g.column(c) }

func (g *Geometry) column(c int) *int64 {
	if c < len(g.Column) {
		return &g.Column[c]
	}
	return &g.more[c-len(g.Column)]
}

// Locate returns the geometry of a file of count records in columns or rows. It is
// false if the file would be larger than an int64 can say, and for Packed: there
// Footer.Locate has it.
func Locate(s *schema.Schema, l Layout, count uint64) (Geometry, bool) {
	g := Geometry{Layout: l, Count: count, Width: s.Width()}
	if l == Packed {
		return g, false
	}
	const sizeMax = 1<<63 - 1
	if count > (sizeMax-HeaderSize-columnsMax*(alignment+columnEntry)-2*streamEntry)/uint64(storedWidth(s, l)) {
		return g, false
	}
	if l == Rows {
		for c := range 1 + s.NumFields() {
			*g.column(c) = HeaderSize + int64(recordOffset(s, c))
		}
		g.Footer = HeaderSize + int64(count)*int64(s.Width())
		g.Size = g.Footer
		return g, true
	}
	end := int64(HeaderSize)
	for i := range 1 + s.NumFields() {
		*g.column(i) = alignUp(end)
		end = g.Offset(i) + int64(count)*int64(columnField(s, i).Kind.Size())
	}
	g.Footer = alignUp(end)
	g.Size = g.Footer + footerSize(1+s.NumFields())
	return g, true
}

// Locate returns the geometry of the file that the footer is of, if its header is h.
// An error is a *CorruptError whose offset counts from the footer's begin: the two can't
// be of one file.
func (f *Footer) Locate(h Header) (Geometry, error) {
	s := f.Meta.Schema
	if h.Version != versionPacked {
		g, ok := Locate(s, h.Layout(), h.Count)
		if f.Count != 0 {
			return g, corrupt(offTotal, "count", "%d, in a file of version %d", f.Count, h.Version)
		}
		for c, info := range f.Columns {
			if info.Packed || info.Size != 0 {
				return g, corrupt(entryAt(c)+offForm, "form", "packed, in a file of version %d", h.Version)
			}
		}
		if !ok {
			return g, corrupt(offColumns, "columns", "of %d records no file is so large", h.Count)
		}
		return g, nil
	}
	g := Geometry{Layout: Packed, Count: h.Count, Width: s.Width()}
	if f.Count != h.Count {
		return g, corrupt(offTotal, "count", "%d, but the header says %d", f.Count, h.Count)
	}
	if h.Count > footerAtMax*packed.Block { // so that nothing below overflows
		return g, corrupt(entryAt(0)+offColSize, "size", "%d records in %d bytes", h.Count, h.FooterAt)
	}
	end := int64(HeaderSize)
	for c, info := range f.Columns {
		*g.column(c) = end
		least := directorySize(h.Count)
		if !info.Packed {
			least = alignUp(int64(h.Count) * int64(columnField(s, c).Kind.Size()))
		}
		if info.Size < least || !info.Packed && info.Size > least {
			return g, corrupt(entryAt(c)+offColSize, "size", "%d bytes for %d records", info.Size, h.Count)
		}
		end += info.Size
	}
	if end != h.FooterAt {
		return g, corrupt(entryAt(0)+offColSize, "size", "columns end at %d, but the footer is at %d", end, h.FooterAt)
	}
	g.Footer, g.Size = end, h.Size(s)
	return g, nil
}

// Size returns the size of a file of count records in bytes, or -1 if an int64
// can't say it. Of a packed file it is the largest that it may be: Header.Size has its own.
func Size(s *schema.Schema, l Layout, count uint64) int64 {
	if l == Packed {
		l = Columns
	}
	g, ok := Locate(s, l, count)
	if !ok {
		return -1
	}
	return g.Size
}

// storedWidth returns how many bytes of a file a record takes.
func storedWidth(s *schema.Schema, l Layout) int {
	if l == Rows {
		return s.Width()
	}
	w := 8
	for i := range s.NumFields() {
		w += s.Field(i).Kind.Size()
	}
	return w
}

func alignUp(n int64) int64 { return (n + alignment - 1) &^ (alignment - 1) }

// kindOf returns the kind of a column of fields: TimeField or a field's number.
func kindOf(s *schema.Schema, field int) schema.Kind {
	if field == TimeField {
		return schema.I64
	}
	return s.Field(field).Kind
}

// recordOffset returns the offset of column c in a record in row form.
func recordOffset(s *schema.Schema, c int) int {
	if c == 0 {
		return 8
	}
	return s.Offset(c - 1)
}
