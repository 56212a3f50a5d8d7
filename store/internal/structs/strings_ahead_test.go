package structs

import (
	"context"
	"fmt"
	"reflect"
	"testing"

	"example.com/ledger/dictionary"
)

// A countingStream counts how often its dictionary is asked for.
type countingStream struct {
	Stream
	isLocal bool
	loads   int
}

func (c *countingStream) IsLocal() bool { return c.isLocal }

func (c *countingStream) DictionaryOnDemand(ctx context.Context) (*dictionary.Dictionary, error) {
	c.loads++
	return c.Stream.DictionaryOnDemand(ctx)
}

func TestLocalFollowerLoadsDeclaredStringsTogether(t *testing.T) {
	type fill struct {
		TS  int64
		Sym string `ledger:"sym,dict=u16"`
	}
	var symbols []string
	for i := range aheadCodes + 10 {
		symbols = append(symbols, fmt.Sprint("SYM", i))
	}
	for isLocal, want := range map[bool]int{true: 2, false: len(symbols)} {
		writer, reader := codecsOf(t, reflect.TypeFor[fill]())
		counting := &countingStream{Stream: reader.stream, isLocal: isLocal}
		reader.stream = counting
		if err := writer.Declare(t.Context(), "sym", symbols); err != nil {
			t.Fatal(err)
		}
		for _, sym := range symbols {
			rows, err := writer.Encode(t.Context(), nil, ValuesOf([]fill{{1, sym}}))
			if err == nil {
				err = reader.Load(t.Context(), rows)
			}
			read := make([]fill, 1)
			if err == nil {
				err = reader.Decode(ValuesOf(read), &Block{Bytes: rows})
			}
			if err != nil || read[0].Sym != sym {
				t.Fatalf("read %q for %q: %v", read[0].Sym, sym, err)
			}
		}
		if counting.loads != want {
			t.Errorf("local %v: %d loads of the dictionary, want %d", isLocal, counting.loads, want)
		}
	}
}
