package dictionary_test

import (
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"

	"example.com/ledger/dictionary"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A program stores symbols as numbers. The field cond has codes: the texts that a table
// names, and no others.
func Example() {
	tmp, err := os.MkdirTemp("", "dictionary")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(tmp)
	dir := filepath.Join(tmp, "trades")
	fields, err := schema.New(schema.Nanosecond, schema.Field{Name: "sym", Kind: schema.U32},
		schema.Field{Name: "cond", Kind: schema.U8})
	if err != nil {
		log.Fatal(err)
	}
	s, err := stream.Create(dir, stream.Options{Schema: fields})
	if err != nil {
		log.Fatal(err)
	}
	defer s.Close()

	d, err := dictionary.Of(s)
	if err != nil {
		log.Fatal(err)
	}
	for _, code := range []string{"regular", "odd lot", "late"} {
		if _, err := d.Assign("cond", code); err != nil {
			log.Fatal(err)
		}
	}
	d.Close("cond")
	sym, err := d.Learn(dir, "sym", "BTC-USD") // and all of the above is on disk
	if err != nil {
		log.Fatal(err)
	}
	late, _ := d.Number("cond", "late")
	fmt.Println(sym, late)

	_, err = d.Assign("cond", "early")
	fmt.Println(errors.Is(err, dictionary.ErrClosed), err)

	again, err := dictionary.Load(dir, s.Info().ID) // as any reader does
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(again.Text("cond", 2))
	// Output:
	// 1 3
	// true no such code: "early" is none of cond's
	// odd lot true
}
