package host

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func TestRefusedStringsOpenNoFiles(t *testing.T) {
	before, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Skip("open files cannot be listed:", err)
	}
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection would close them
	fields, err := schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: schema.U32})
	if err != nil {
		t.Fatal(err)
	}
	s, err := stream.Create(filepath.Join(t.TempDir(), "s"), stream.Options{Schema: fields})
	if err != nil {
		t.Fatal(err)
	}
	parts, entries := []stream.Info{s.Info()}, make([]dictionary.Entry, 5000)
	for i := range entries {
		entries[i].Text = fmt.Sprint("order-", i)
	}
	writers := []*stream.Stream{s}
	var c Dictionaries
	if _, err := c.Intern(writers, parts, "id", entries); err != nil {
		t.Fatal(err)
	}
	for range 100 {
		if _, err := c.Intern(writers, parts, "id", []dictionary.Entry{{Text: "valid"}, {}}); !errors.Is(err, stream.ErrOption) {
			t.Fatalf("an empty string: %v", err)
		}
	}
	codes, err := c.Intern(writers, parts, "id", []dictionary.Entry{{Text: "next"}})
	if err := errors.Join(err, s.Close()); err != nil || codes[0] != 5001 {
		t.Fatalf("the next string has the code %v: %v", codes, err)
	}
	if after, err := os.ReadDir("/proc/self/fd"); err != nil || len(after) > len(before)+10 {
		t.Errorf("%d open files, and %d before: %v", len(after), len(before), err)
	}
}
