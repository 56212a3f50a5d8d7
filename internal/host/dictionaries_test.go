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

func TestReadersFollowTheLargestCopy(t *testing.T) {
	fields, err := schema.New(schema.Nanosecond, schema.Field{Name: "sym", Kind: schema.U32})
	if err != nil {
		t.Fatal(err)
	}
	var parts []stream.Info
	for range 3 {
		s, err := stream.Create(filepath.Join(t.TempDir(), "s"), stream.Options{Schema: fields})
		if err != nil {
			t.Fatal(err)
		}
		parts = append(parts, s.Info())
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	var c Dictionaries
	for step, ahead := range []int{1, 2, 2, 0} { // another process stops after each first copy
		want := step + 1
		d, err := dictionary.Load(parts[ahead].Dir, parts[ahead].ID)
		for err == nil && d.Len("sym") < want {
			_, err = d.Assign("sym", fmt.Sprint("S", d.Len("sym")))
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := d.Save(parts[ahead].Dir); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			got, err := c.OnDemand(parts)
			if err != nil {
				t.Fatal(err)
			}
			if got.Len("sym") != want {
				t.Fatalf("%d strings, and partition %d has %d", got.Len("sym"), ahead, want)
			}
		}
	}
}
