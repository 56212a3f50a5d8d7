package segment_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/segment"
)

// A specimen is a small file and how it is opened.
type specimen struct {
	name  string
	image []byte
	rows  []byte // what it holds
	open  func(fsys disk.FS) (*segment.File, error)
}

func specimens(t testing.TB) []specimen {
	s := goldenSchema(t)
	rows := goldenRows(t, s)
	m := segment.Meta{ID: goldenID, Capacity: 9, Schema: s}
	var all []specimen
	for _, layout := range []segment.Layout{segment.Columns, segment.Rows, segment.Packed} {
		image, h := encode(t, m, layout, rows)
		all = append(all, specimen{layout.String(), image, rows, func(fsys disk.FS) (*segment.File, error) {
			return segment.OpenOn(fsys, segment.Name(h.First), s, h.Tag)
		}})
	}
	many := randomRows(s, newRand(1), 65_536, 1100, true)
	narrow(s, newRand(1), many, 3)
	s.ClearPadding(many)
	image, h := encode(t, m, segment.Packed, many)
	if h.Layout() != segment.Packed {
		t.Fatal("the packed specimen isn't packed")
	}
	all = append(all, specimen{"packed, two blocks", image, many, func(fsys disk.FS) (*segment.File, error) {
		return segment.OpenOn(fsys, segment.Name(h.First), s, h.Tag)
	}})
	all = append(all, specimen{"self", all[0].image, rows, func(fsys disk.FS) (*segment.File, error) {
		f, _, err := segment.OpenSelfOn(fsys, segment.Name(65_536))
		return f, err
	}})
	legacy, err := os.ReadFile(legacyPath)
	if err != nil {
		t.Fatal(err)
	}
	return append(all, specimen{"legacy", legacy, legacy[64:], func(fsys disk.FS) (*segment.File, error) {
		return segment.OpenLegacyOn(fsys, segment.Name(8), fillSchema(t))
	}})
}

// examine opens a file, proves it right and reads it. It returns the first error
// of opening or proving, and fails the test if reading gives other records.
func examine(t *testing.T, sp specimen, image []byte) error {
	t.Helper()
	f, err := sp.open(&memFS{data: image})
	if err != nil {
		return err
	}
	defer f.Evict()
	g, err := f.Acquire()
	if err != nil {
		return err
	}
	defer f.Release()
	if got, err := g.Rows(nil, 0, g.Len()); err == nil && !bytes.Equal(got, sp.rows) {
		t.Fatalf("%s: damaged records are returned", sp.name)
	}
	return f.Check(context.Background())
}

// TestEveryBit: every single changed bit is found, and reported as damage. What
// is not covered is sealed_at in a legacy file, and its count where it becomes
// 0: then the size counts the same records. Nothing else.
func TestEveryBit(t *testing.T) {
	for _, sp := range specimens(t) {
		t.Run(sp.name, func(t *testing.T) {
			if err := examine(t, sp, sp.image); err != nil {
				t.Fatal(err)
			}
			image := bytes.Clone(sp.image)
			for bit := 0; bit < 8*len(image); bit += longtest.Short(11, 1) {
				image[bit/8] ^= 1 << (bit % 8)
				err := examine(t, sp, image)
				image[bit/8] ^= 1 << (bit % 8)
				if sp.name == "legacy" && (bit/8 >= 48 && bit/8 < 56 || bit == 8*16+1) {
					if err != nil {
						t.Errorf("bit %d of byte %d: %v", bit%8, bit/8, err)
					}
					continue
				}
				e, ok := errors.AsType[*segment.CorruptError](err)
				if !ok || !errors.Is(err, segment.ErrCorrupt) || e.Path == "" || e.Field == "" {
					t.Errorf("bit %d of byte %d: %v, want damage at a place", bit%8, bit/8, err)
				}
			}
		})
	}
}

// TestEverySize: a file cut short anywhere is too short, one that has grown is
// damaged.
func TestEverySize(t *testing.T) {
	for _, sp := range specimens(t) {
		t.Run(sp.name, func(t *testing.T) {
			for size := range sp.image {
				err := examine(t, sp, sp.image[:size])
				isShort := errors.Is(err, segment.ErrShort) || sp.name == "self" // which can't know
				if !errorIs(err, segment.ErrCorrupt) || !isShort {
					t.Errorf("%d bytes: %v, want ErrShort and ErrCorrupt", size, err)
				}
			}
			for more := 1; more < 130; more++ {
				err := examine(t, sp, append(bytes.Clone(sp.image), make([]byte, more)...))
				if !errorIs(err, segment.ErrCorrupt) || errors.Is(err, segment.ErrShort) {
					t.Errorf("%d bytes more: %v, want ErrCorrupt", more, err)
				}
			}
		})
	}
}

// resealed spoils a file and makes the header's CRC right again, and with foot
// that of the footer.
func resealed(image []byte, foot int, spoil func(b []byte)) []byte {
	b := bytes.Clone(image)
	spoil(b)
	if foot > 0 {
		copy(b[40:44], sum(b[foot:]))
	}
	copy(b[60:64], sum(b[:60]))
	return b
}

// TestLies: files whose CRCs hold, but that say what isn't so, as only a fault
// of the writer or of its memory makes them.
func TestLies(t *testing.T) {
	all := specimens(t)
	columns, rows := all[0], all[1]
	foot := len(columns.image) - 64 - 4*48
	for _, tt := range []struct {
		name  string
		of    specimen
		foot  int
		spoil func(b []byte)
		field string
	}{
		{"tag", columns, 0, func(b []byte) { b[56]++ }, "tag"},
		{"width", columns, 0, func(b []byte) { b[6] += 8 }, "width"},
		{"first_seq", columns, 0, func(b []byte) { b[8]++ }, "first_seq"},
		{"count", columns, 0, func(b []byte) { b[16] = 4 }, "column ts"},
		{"count, huge", columns, 0,
			func(b []byte) { copy(b[16:], "\xff\xff\xff\xff\xff\xff\xff\x0f") }, "count"},
		{"not sorted", columns, 0, func(b []byte) { b[44] &^= 1 }, "flags"},
		{"min_ts", columns, 0, func(b []byte) { b[26]-- }, "min"},
		{"max_ts", columns, 0, func(b []byte) { b[32]++ }, "max"},
		{"id", columns, foot, func(b []byte) { b[foot]++ }, "id"},
		{"a field's name", columns, foot, func(b []byte) { b[foot+64+48+16] = 'x' }, "columns"},
		{"min of ts", columns, foot, func(b []byte) { b[foot+66]--; b[26]-- }, "min"},
		{"max of order", columns, foot, func(b []byte) { b[foot+64+3*48+8]++ }, "max"},
		{"column's crc", columns, foot, func(b []byte) { b[foot+64+3*48+28]++ }, "column order"},
		{"zeros", columns, 0, func(b []byte) { b[131] = 1 }, "zero"},
		{"last zeros", columns, 0, func(b []byte) { b[foot-1] = 1 }, "zero"},
		{"seq", rows, 64, func(b []byte) { b[96] = 7 }, "seq"},
		{"padding", rows, 64, func(b []byte) { b[113] = 7 }, "padding"},
		{"min_ts, rows", rows, 0, func(b []byte) { b[26]-- }, "min_ts"},
		{"max_ts, rows", rows, 0, func(b []byte) { b[32]++ }, "max_ts"},
		{"not sorted, rows", rows, 0, func(b []byte) { b[44] &^= 1 }, "flags"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			image := resealed(tt.of.image, tt.foot, tt.spoil)
			f, err := tt.of.open(&memFS{data: image})
			if err == nil {
				err = f.Check(context.Background())
			}
			e, ok := errors.AsType[*segment.CorruptError](err)
			if !ok || e.Field != tt.field || e.Path == "" {
				t.Errorf("%v, want damage of %s", err, tt.field)
			}
		})
	}
}

// TestCheckReportsAll: Check goes on after the first damage.
func TestCheckReportsAll(t *testing.T) {
	sp := specimens(t)[0]
	image := bytes.Clone(sp.image)
	image[64] ^= 1  // column ts
	image[131] ^= 1 // zeros after side
	image[192] ^= 1 // column px
	f, err := sp.open(&memFS{data: image})
	if err != nil {
		t.Fatal(err)
	}
	err = f.Check(context.Background())
	var got []string
	for _, err := range err.(interface{ Unwrap() []error }).Unwrap() {
		e, ok := errors.AsType[*segment.CorruptError](err)
		if !ok || e.From != 65_536 || e.To != 65_539 {
			t.Errorf("%v", err)
		}
		got = append(got, fmt.Sprintf("%s@%d", e.Field, e.Offset))
	}
	if want := []string{"column ts@64", "zero@131", "column px@192"}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestCheckStops(t *testing.T) {
	for _, sp := range specimens(t) {
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		f, err := sp.open(&memFS{data: sp.image})
		if err != nil {
			t.Fatal(err)
		}
		if err := f.Check(ctx); !errorIs(err, context.Canceled) || errors.Is(err, segment.ErrCorrupt) {
			t.Errorf("%s: %v, want context.Canceled", sp.name, err)
		}
	}
}

// TestLazyChecks: a damaged column hurts who touches it, and nobody else; a
// damaged footer hurts all.
func TestLazyChecks(t *testing.T) {
	sp := specimens(t)[0]
	image := bytes.Clone(sp.image)
	image[192] ^= 1 // column px
	f, err := sp.open(&memFS{data: image})
	if err != nil {
		t.Fatal(err)
	}
	g := acquire(t, f)
	for range 2 {
		_, err = segment.ColumnOf[int32](g, "px")
		e, ok := errors.AsType[*segment.CorruptError](err)
		if !ok || e.Path != segment.Name(65_536) || e.Offset != 192 || e.Field != "column px" ||
			e.From != 65_536 || e.To != 65_539 {
			t.Fatalf("px: %v", err)
		}
	}
	if _, err := segment.ColumnOf[uint8](g, "side"); err != nil {
		t.Errorf("side: %v", err)
	}
	if _, err := segment.ColumnOf[int64](g, "ts"); err != nil {
		t.Errorf("ts: %v", err)
	}
	if _, err := g.Record(nil, 0); !errorIs(err, segment.ErrCorrupt) {
		t.Errorf("Record: %v", err)
	}
	if _, _, ok := f.Bounds(1); !ok {
		t.Error("no bounds of px: its footer is valid")
	}
	image[len(image)-1] ^= 1
	f, err = sp.open(&memFS{data: image})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, ok := f.Bounds(1); ok {
		t.Error("bounds out of a damaged footer")
	}
	_, err = segment.ColumnOf[uint8](acquire(t, f), "side")
	if e, ok := errors.AsType[*segment.CorruptError](err); !ok || e.Field != "footer" || e.Offset != 320 {
		t.Errorf("side: %v", err)
	}
}

// TestCheckedOnce: a column that was found right is not checked again, and Check
// checks it all the same.
func TestCheckedOnce(t *testing.T) {
	for _, sp := range specimens(t)[:2] {
		image := bytes.Clone(sp.image)
		f, err := sp.open(&memFS{data: image})
		if err != nil {
			t.Fatal(err)
		}
		g := acquire(t, f)
		if err := g.Check(segment.TimeField); err != nil {
			t.Fatal(err)
		}
		image[72] ^= 1 // a ts, in both layouts
		if err := g.Check(segment.TimeField); err != nil {
			t.Errorf("%s: checked twice: %v", sp.name, err)
		}
		if err := f.Check(context.Background()); !errorIs(err, segment.ErrCorrupt) {
			t.Errorf("%s: Check: %v", sp.name, err)
		}
	}
}

// sum returns the CRC of b as files have it.
func sum(b []byte) []byte {
	return binary.LittleEndian.AppendUint32(nil, crc32.ChecksumIEEE(b))
}
