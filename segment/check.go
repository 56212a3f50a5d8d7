package segment

import (
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/fieldname"
	"github.com/klauspost/crc32"
)

// Bits of File.checked. Each is set once what it stands for was found right. See also expiry.go.
const checkedFooter = 1 << 0

func checkedColumn(c int) uint64 { return 2 << c }

// In a row file there is one check, of all records. It counts as column 0.

// allChecked is what checked says when every record may be read.
func (v *view) allChecked() uint64 {
	if v.geo.Layout == Rows {
		return checkedColumn(0)
	}
	return checkedColumn(v.n) - 1
}

// checkAll checks everything that was not checked before.
func (f *File) checkAll(ctx context.Context, v *view) error {
	all := v.allChecked()
	if f.checked.Load()&all == all && v.opened() {
		return nil
	}
	if err := v.fetched(ctx, 0, len(v.data), func() error { return nil }); err != nil { // at once
		return err
	}
	// Readers that arrive together divide the columns: each first passes over those that another is checking.
	for _, mayPassOver := range []bool{true, false} {
		for c := range v.n {
			if mayPassOver && v.isBeingChecked(c) {
				continue
			}
			if err := f.checkColumn(ctx, v, c-1); err != nil {
				return err
			}
		}
	}
	return nil
}

func (v *view) isBeingChecked(c int) bool {
	turn := &v.checking[c%len(v.checking)]
	if !turn.TryLock() {
		return true
	}
	turn.Unlock()
	return false
}

// checkColumn checks a field, or TimeField, unless that was done before. Two
// goroutines may do it at the same time, to the same end.
func (f *File) checkColumn(ctx context.Context, v *view, field int) error {
	c := field + 1
	if v.geo.Layout == Rows {
		c = 0
	}
	known := f.checked.Load()&checkedColumn(c) != 0 || f.useAging(c)
	if known && (v.packed == nil || v.packed[c].Load() != nil) {
		return nil
	}
	var err error
	if v.geo.Layout == Rows {
		err = v.fetched(ctx, 0, len(v.data), func() error { return disk.Guard(v.checkRecords) })
	} else {
		var foot *Footer
		if foot, err = f.loadFooter(v); err == nil {
			p := v.cols[c]
			err = v.fetched(ctx, p.off, p.bytes, func() error {
				return disk.Guard(func() error {
					// Workers that read pieces of one segment arrive together, and one check serves them all.
					turn := &v.checking[c%len(v.checking)]
					turn.Lock()
					defer turn.Unlock()
					if f.checked.Load()&checkedColumn(c) == 0 { // else only its directory is wanted again
						if err := v.checkValues(c, foot.Columns[c].CRC); err != nil {
							return err
						}
						f.trust(c)
					}
					return v.openColumn(c, foot.Columns[c].Packed)
				})
			})
		}
	}
	if err != nil {
		f.expiry.aging.And(^checkedColumn(c))
		disk.ReportDamage(f.path)
		return in(f.path, f.h.First, f.h.End(), err)
	}
	if v.geo.Layout == Rows {
		f.trust(c)
	}
	return nil
}

// checkRecords compares the records of a row file with their CRC. A legacy file
// that was not finished has none: its CRC is 0.
func (v *view) checkRecords() error {
	h := &v.f.h
	if h.Legacy && h.CRC == 0 {
		return nil
	}
	if sum := checksum(v.data[HeaderSize:v.geo.Footer]); sum != h.CRC {
		return corrupt(HeaderSize, "records", "crc %08x, want %08x", sum, h.CRC)
	}
	return nil
}

// checkValues compares the bytes of column c with their CRC.
func (v *view) checkValues(c int, want uint32) error {
	if sum := checksum(v.stored(c)); sum != want {
		return corrupt(v.geo.Offset(c), v.columnName(c), "crc %08x, want %08x", sum, want)
	}
	return nil
}

// openColumn reads the directory of column c if it is packed.
func (v *view) openColumn(c int, packed bool) error {
	if v.packed == nil {
		return nil
	}
	if !packed {
		v.packed[c].Store(plainColumn)
		return nil
	}
	p, err := decodePacked(v.stored(c), v.geo.Count, columnField(v.f.s, c).Kind)
	if err != nil {
		err.Offset += v.geo.Offset(c)
		return err
	}
	v.packed[c].Store(p)
	return nil
}

// opened reports whether openColumn is done with all columns.
func (v *view) opened() bool {
	for c := range v.packed {
		if v.packed[c].Load() == nil {
			return false
		}
	}
	return true
}

// plainColumn stands for a column of a packed file that isn't packed itself.
var plainColumn = new(packedColumn)

// column returns a column that was checked, if it is packed; else nil.
func (v *view) column(c int) *packedColumn {
	if v.packed == nil {
		return nil
	}
	if p := v.packed[c].Load(); p != plainColumn {
		return p
	}
	return nil
}

// stored returns the bytes of column c of a column file, as its checksum is of.
func (v *view) stored(c int) []byte {
	p := v.cols[c]
	return v.data[p.off : p.off+p.bytes]
}

func (v *view) columnName(c int) string {
	return fmt.Sprintf("column %s", fieldname.Describe(columnField(v.f.s, c).Name))
}

// loadFooter returns the footer, checked, from the mapping if there is one.
func (f *File) loadFooter(v *view) (*Footer, error) {
	if foot := f.footer.Load(); foot != nil {
		return foot, nil
	}
	b, err := f.footerBytes(v)
	if err != nil {
		return nil, err
	}
	foot, err := f.decodeFooter(b)
	if err != nil {
		return nil, err
	}
	f.setFooter(foot)
	return foot, nil
}

func (f *File) setFooter(foot *Footer) {
	f.footer.Store(foot)
	f.checked.Or(checkedFooter)
}

// footerBytes copies the footer out of the mapping, or reads it from the file.
func (f *File) footerBytes(v *view) (b []byte, err error) {
	size := footerSize(1 + f.s.NumFields())
	if v != nil {
		err = disk.Guard(func() error {
			b = slices.Clone(v.data[f.size-size:])
			return nil
		})
		return b, err
	}
	d, err := f.fsys.Open(f.path)
	if err != nil {
		return nil, err
	}
	defer d.Close()
	b = make([]byte, size)
	return b, readFull(d, b, f.size-size)
}

// decodeFooter checks the bytes of a footer against the header.
func (f *File) decodeFooter(b []byte) (*Footer, error) {
	off := f.size - int64(len(b))
	if sum := crc32.ChecksumIEEE(b); sum != f.h.CRC {
		return nil, corrupt(off, "footer", "crc %08x, want %08x", sum, f.h.CRC)
	}
	foot, err := DecodeFooter(b)
	if err != nil {
		if e, ok := err.(*CorruptError); ok {
			e.Offset += off
		}
		return nil, err
	}
	return foot, f.checkFooter(foot)
}

// checkFooter returns an error unless the footer says the same as the header.
func (f *File) checkFooter(foot *Footer) error {
	off := f.size - footerSize(len(foot.Columns))
	ts := foot.Columns[0]
	switch tag := foot.Meta.Schema.Tag(foot.Meta.ID); {
	case !foot.Meta.Schema.StoredAs(f.s):
		return corrupt(off+offColumns, "columns", "%v, want %v", foot.Meta.Schema, f.s)
	case tag != f.h.Tag:
		return corrupt(off+offID, "id", "tag %08x, but the header says %08x", tag, f.h.Tag)
	case ts.Min != f.h.MinTime:
		return corrupt(off+streamEntry+offMin, "min", "ts from %d, but the header says %d", ts.Min, f.h.MinTime)
	case ts.Max != f.h.MaxTime:
		return corrupt(off+streamEntry+offMax, "max", "ts to %d, but the header says %d", ts.Max, f.h.MaxTime)
	}
	_, err := foot.Locate(f.h)
	if e, ok := err.(*CorruptError); ok {
		e.Offset += off
	}
	return err
}

// findFooter reads the footer of a file whose schema isn't known: it ends the
// file, at most columnsMax columns long, and the header has its CRC.
func (f *File) findFooter() (*Footer, error) {
	d, err := f.fsys.Open(f.path)
	if err != nil {
		return nil, err
	}
	defer d.Close()
	tail := make([]byte, min(f.size-HeaderSize, footerSize(columnsMax)))
	if err := readFull(d, tail, f.size-int64(len(tail))); err != nil {
		return nil, err
	}
	for n := 1; n <= columnsMax && footerSize(n) <= int64(len(tail)); n++ {
		b := tail[int64(len(tail))-footerSize(n):]
		if (f.size-footerSize(n))%alignment == 0 && crc32.ChecksumIEEE(b) == f.h.CRC &&
			int(b[offColumns]) == n {
			foot, err := DecodeFooter(b)
			if e, ok := err.(*CorruptError); ok {
				e.Offset += f.size - footerSize(n)
			}
			return foot, err
		}
	}
	return nil, corrupt(f.size, "footer", "none that has crc %08x", f.h.CRC)
}

// Bounds returns the smallest and largest value of a field, or TimeField, of all
// records: for a U64 their bit patterns, to be compared unsigned. It is false if
// there are none, as for the fields of a row file, or if they can't be read: then
// reading the column will say why. The first call reads the footer and checks
// its CRC; it doesn't map the file.
func (f *File) Bounds(field int) (min, max int64, ok bool) {
	if f.footer.Load() == nil {
		if lo, hi, listed := f.listedBounds(field); listed {
			return lo, hi, true
		}
	}
	return f.footerBounds(field)
}

// footerBounds is Bounds by the file itself.
func (f *File) footerBounds(field int) (min, max int64, ok bool) {
	if f.h.Layout() == Rows {
		return f.h.MinTime, f.h.MaxTime, field == TimeField && !f.h.Legacy
	}
	foot := f.footer.Load()
	if foot == nil {
		var err error
		if f.hold() {
			foot, err = f.loadFooter(f.view.Load())
			f.Release()
		} else {
			foot, err = f.loadFooter(nil)
		}
		if err != nil {
			return 0, 0, false
		}
	}
	c := foot.Columns[field+1]
	return c.Min, c.Max, true
}
