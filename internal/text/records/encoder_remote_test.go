package records

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/schema"
)

// askedServer has the string A with the code 11, as busyInterner does, and counts searches.
type askedServer struct {
	dictfile.Source
	searches int
}

func (*askedServer) Remote()    {}
func (*askedServer) Len() int   { return 11 }
func (*askedServer) Err() error { return nil }

func (a *askedServer) Find(text string) (int, bool) {
	a.searches++
	return 10, text == "A"
}

func TestEncoderLearnsWithoutSearchingServer(t *testing.T) {
	for kind, searches := range map[schema.Kind]bool{schema.U32: false, schema.U16: true} {
		s, err := schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: kind})
		if err != nil {
			t.Fatal(err)
		}
		d, server := dictionary.New([16]byte{}), &askedServer{}
		dictionary.Internal(access.Key{}).Table(d).Fields["id"] = dictfile.NewList(server)
		e := NewEncoder(s, d)
		err = e.Learn("id")
		src, openErr := New(strings.NewReader("ts,id\n1,C\n2,A\n3,C\n"), s, Options{Texts: e})
		if err := errors.Join(err, openErr); err != nil {
			t.Fatal(err)
		}
		var codes []uint64
		for range 3 {
			record := make([]byte, s.Width())
			if err := errors.Join(src.Next(record), e.Commit(t.Context(), &busyInterner{}, record)); err != nil {
				t.Fatal(err)
			}
			codes = append(codes, s.Uint(record, 0))
		}
		if !slices.Equal(codes, []uint64{13, 11, 13}) || (server.searches > 0) != searches {
			t.Errorf("%v: codes %v after %d searches", kind, codes, server.searches)
		}
	}
}
