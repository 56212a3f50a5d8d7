package segment

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/schema"
)

func schemaOfAnyKinds(t *testing.T, random *rand.Rand) *schema.Schema {
	kinds := []string{"u8", "i8", "u16", "i16", "i32", "u32", "i64", "char24"}
	fields := make([]schema.Field, 1+random.IntN(10))
	for i := range fields {
		var err error
		if fields[i], err = schema.ParseField(fmt.Sprintf("f%d:%s", i, kinds[random.IntN(len(kinds))])); err != nil {
			t.Fatal(err)
		}
	}
	s, err := schema.New(schema.Nanosecond, fields...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Both ways give the rows that were sealed, whatever the buffer held and wherever it begins, and write no further.
func TestRowsOfAnySchema(t *testing.T) {
	source := rand.NewChaCha8([32]byte{1})
	random := rand.New(source)
	for trial := range 200 {
		s := schemaOfAnyKinds(t, random)
		n, width, first := 1+random.IntN(1200), s.Width(), random.Uint64N(1<<40)
		rows := make([]byte, n*width)
		_, _ = source.Read(rows)
		number(rows, width, n, first)
		s.ClearPadding(rows)
		image, _, err := new(Writer).Encode(Meta{Capacity: uint32(n), Schema: s}, Columns, rows, 0, 0)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(t.TempDir(), Name(first))
		if err := os.WriteFile(path, image, 0o600); err != nil {
			t.Fatal(err)
		}
		f, err := Open(path, s, s.Tag([16]byte{}))
		if err != nil {
			t.Fatal(err)
		}
		all, err := f.Acquire()
		if err != nil {
			t.Fatal(err)
		}
		lo := random.IntN(n)
		run, offset := all.Slice(lo, lo+random.IntN(n-lo+1)), trial%2
		for name, gather := range map[string]func([]byte){"gather": run.gather, "pushColumns": run.pushColumns} {
			got := bytes.Repeat([]byte{0xa5}, offset+run.n*width+64)
			want := bytes.Clone(got)
			copy(want[offset:], rows[lo*width:][:run.n*width])
			if gather(got[offset:][:run.n*width]); !bytes.Equal(got, want) {
				t.Errorf("%s: %d records from %d of %v differ", name, run.n, lo, s)
			}
		}
		f.Release()
		f.Evict()
	}
}
