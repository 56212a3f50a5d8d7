package records

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/schema"
)

// busyInterner is a stream in which other clients have taken the codes up to 10.
type busyInterner struct{ got []dictionary.Entry }

func (b *busyInterner) InternEntries(_ context.Context, _ string, list []dictionary.Entry) (codes []uint64, _ error) {
	for _, e := range list {
		b.got, codes = append(b.got, e), append(codes, 11+uint64(e.Text[0]-'A'))
	}
	return codes, nil
}

func TestEncoderCommitsFinalCodesAndDecimals(t *testing.T) {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "sym", Kind: schema.U32},
		schema.Field{Name: "px", Kind: schema.I64, Scale: 4})
	if err != nil {
		t.Fatal(err)
	}
	e, to := NewEncoder(s, dictionary.New([16]byte{})), &busyInterner{}
	err = e.Learn("sym")
	input := strings.NewReader("ts,sym,px\n1,B,1.5\n2,A,2\n3,B,2.5\n4,B,1.25\n5,(code 0),1\n")
	src, openErr := New(input, s, Options{Texts: e})
	if err := errors.Join(err, openErr); err != nil {
		t.Fatal(err)
	}
	for _, want := range []uint64{12, 11, 12, 12, 0} {
		record := make([]byte, s.Width())
		err := errors.Join(src.Next(record), e.Commit(t.Context(), to, record))
		if err != nil || s.Uint(record, 0) != want {
			t.Fatalf("code %d, %v; want %d", s.Uint(record, 0), err, want)
		}
	}
	want := []dictionary.Entry{{Text: "B", PxScale: 1}, {Text: "A"}, {Text: "B", PxScale: 2}}
	if !slices.Equal(to.got, want) {
		t.Errorf("interned %+v, want %+v", to.got, want)
	}
}
