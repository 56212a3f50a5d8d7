package parquet

import (
	"bytes"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// TestPacked: the file of a packed segment is that of the same records in plain columns.
func TestPacked(t *testing.T) {
	s := every(t, schema.Nanosecond)
	recs := records(s, 0, 2500, 2500)
	for i := range 2500 {
		for f := range s.NumFields() { // values of a byte
			clear(recs[i*s.Width()+s.Offset(f)+1 : i*s.Width()+s.Offset(f)+s.Field(f).Kind.Size()])
		}
	}
	var want []byte
	for _, layout := range []segment.Layout{segment.Columns, segment.Packed} {
		st, err := stream.Create(t.TempDir()+"/s", stream.Options{Schema: s, Layout: layout, Durability: stream.Os})
		if err != nil {
			t.Fatal(err)
		}
		defer st.Close()
		if _, _, err := st.Append(recs); err != nil {
			t.Fatal(err)
		}
		if err := st.Seal(); err != nil {
			t.Fatal(err)
		}
		v, err := st.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close()
		var b bytes.Buffer
		w, err := NewWriter(&b, s, Options{})
		if err != nil {
			t.Fatal(err)
		}
		for p, err := range v.Parts(0, v.End()) {
			if h, ok := p.Header(); err != nil || !ok || h.Layout() != layout {
				t.Fatalf("a file isn't of layout %v: %v", layout, err)
			}
			g, err := p.Acquire()
			if err != nil {
				t.Fatal(err)
			}
			if err := w.Write(g, nil); err != nil {
				t.Fatal(err)
			}
			p.Release()
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		if want == nil {
			want = b.Bytes()
		}
		if !bytes.Equal(b.Bytes(), want) {
			t.Errorf("layout %v gives another file than columns", layout)
		}
	}
}
