package segment_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// readsOfColumn are the ways to get at the values of a field.
var readsOfColumn = map[string]func(g segment.Segment, field int) error{
	"Check": segment.Segment.Check,
	"Rows": func(g segment.Segment, _ int) error {
		_, err := g.Rows(nil, 0, g.Len())
		return err
	},
	"Record": func(g segment.Segment, _ int) error {
		_, err := g.Record(nil, 3)
		return err
	},
	"Values": func(g segment.Segment, field int) error {
		_, err := g.Values(field)
		return err
	},
}

// A damaged column is reported even after all others were found intact, which a mask of 32 bits would hide.
func TestDamageInEachOf62Columns(t *testing.T) {
	s := schematest.Widest()
	if s.NumFields() != schema.ColumnsMax {
		t.Fatalf("the schema has %d columns", s.NumFields())
	}
	rows := schematest.IDRows(s, newRand(1), 0, 1100)
	for _, layout := range []segment.Layout{segment.Columns, segment.Packed} {
		image, h := encode(t, segment.Meta{ID: goldenID, Capacity: 2000, Schema: s}, layout, rows)
		foot, err := segment.DecodeFooter(image[len(image)-64-48*(1+s.NumFields()):])
		if err != nil || h.Layout() != layout {
			t.Fatalf("%v became %v: %v", layout, h.Layout(), err)
		}
		geo, err := foot.Locate(h)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(t.TempDir(), segment.Name(0))
		for field := range s.NumFields() {
			damaged := bytes.Clone(image)
			damaged[geo.Offset(field+1)+3] ^= 1
			if err := os.WriteFile(path, damaged, 0o600); err != nil {
				t.Fatal(err)
			}
			expectDamage(t, path, s, h.Tag, field)
		}
	}
}

func expectDamage(t *testing.T, path string, s *schema.Schema, tag uint32, field int) {
	t.Helper()
	f, err := segment.Open(path, s, tag)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Evict()
	g, err := f.Acquire()
	if err != nil {
		t.Fatal(err)
	}
	defer f.Release()
	for other := segment.TimeField; other < s.NumFields(); other++ {
		if other == field {
			continue
		}
		if err := g.Check(other); err != nil {
			t.Fatalf("field %d is damaged, but %d fails: %v", field, other, err)
		}
	}
	errs := map[string]error{"File.Check": f.Check(t.Context())}
	_, errs["File.Record"] = f.Record(nil, 3)
	for name, read := range readsOfColumn {
		errs[name] = read(g, field)
	}
	for name, err := range errs {
		if !errors.Is(err, segment.ErrCorrupt) || strings.Contains(err.Error(), s.MemberOf(field).Name+".") {
			t.Errorf("%v, field %d: %s returns %v", f.Layout(), field, name, err)
		}
	}
}

func TestColumnOfRefusesIDs(t *testing.T) {
	s := schematest.Parse("id:char16")
	g := segment.FromRecords(s, make([]byte, s.Width()))
	for name, want := range map[string]error{"id": segment.ErrKind, "id.1of2": segment.ErrField} {
		if _, err := segment.ColumnOf[uint64](g, name); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", name, err, want)
		}
	}
}

// TestFormatOfIDs pins the tag, the markers of words and the short forms of names. Never write the file again.
func TestFormatOfIDs(t *testing.T) {
	s := schematest.Parse("side:u8 id:uuid client_order_id:char24")
	rows := make([]byte, s.Width())
	for name, text := range map[string]string{
		"id": "123e4567-e89b-12d3-a456-426614174000", "client_order_id": "DESK-20261012-345678",
	} {
		m, _ := s.Member(name)
		if err := m.PutID(m.Bytes(rows), []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	image, _ := encode(t, segment.Meta{ID: goldenID, Capacity: 65_536, Schema: s}, segment.Columns, rows)
	got := hex.Dump(image)
	want, err := os.ReadFile(filepath.Join("testdata", "v2_ids.golden"))
	if err != nil || got != string(want) {
		t.Errorf("%v: the bytes are\n%s", err, got)
	}
}
