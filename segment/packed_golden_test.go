package segment_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// packedStream is a stream of one packed file, which examples/reader reads, too.
const packedStream = "testdata/golden/packed"

// packedGolden returns what packedStream has: two blocks of values of each kind, in 0 to 24
// bits, and a column that isn't worth packing.
func packedGolden(t *testing.T) (segment.Meta, []byte) {
	s := mustSchema(t,
		schema.Field{Name: "i8", Kind: schema.I8}, schema.Field{Name: "u8", Kind: schema.U8},
		schema.Field{Name: "i16", Kind: schema.I16}, schema.Field{Name: "u16", Kind: schema.U16},
		schema.Field{Name: "i32", Kind: schema.I32, Scale: 2}, schema.Field{Name: "u32", Kind: schema.U32},
		schema.Field{Name: "i64", Kind: schema.I64}, schema.Field{Name: "u64", Kind: schema.U64})
	rows := make([]byte, 1100*s.Width())
	for i := range int64(1100) {
		rec := rows[int(i)*s.Width():]
		schema.PutSeq(rec, uint64(i))
		schema.PutTime(rec, 1_700_000_000_000_000_000+50*i-i%3*70)
		for f, v := range []int64{i%4 - 3, 7, i%9 - 300, 65_535 - i%2, 6_412_350 - 3*i, i * 3_903_953 % (1 << 32),
			i*i%700_000 - 1<<40, -1 - i/1024*i - i*i*9} {
			if err := s.PutBits(rec, f, v); err != nil {
				t.Fatal(err)
			}
		}
	}
	return segment.Meta{ID: goldenID, Capacity: 2048, Schema: s}, rows
}

// TestPackedGolden pins the bytes of version 3: the file has the records that it should,
// and they make it again. If it fails, files in the field stop opening.
func TestPackedGolden(t *testing.T) {
	m, rows := packedGolden(t)
	image, h := encode(t, m, segment.Packed, rows)
	path := filepath.Join(packedStream, segment.Name(0))
	if *update {
		about, err := metafile.Stream{ID: metafile.FormatID(m.ID), Schema: m.Schema, Capacity: int(m.Capacity),
			Durability: "commit", Layout: "packed"}.Encode()
		if err != nil {
			t.Fatal(err)
		}
		for path, b := range map[string][]byte{path: image, filepath.Join(packedStream, "stream.json"): about} {
			if err := os.WriteFile(path, b, 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(image, want) {
		t.Errorf("the records make other bytes: %d, want %d", len(image), len(want))
	}
	f, err := segment.Open(path, m.Schema, h.Tag)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Evict()
	if err := f.Check(context.Background()); err != nil || f.Layout() != segment.Packed {
		t.Fatalf("%v: %v", f.Layout(), err)
	}
	g := acquire(t, f)
	if got, err := g.Rows(nil, 0, g.Len()); err != nil || !bytes.Equal(got, rows) {
		t.Errorf("it has other records: %v", err)
	}
}
