package statefile

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
)

var sampleID = [16]byte{1}

// sample returns a file with two checkpoints, which share a section of some size.
func sample(t testing.TB, size int) []byte {
	id, shared := metafile.FormatID(sampleID), bytes.Repeat([]byte{7}, size)
	f := File{Stream: id}
	for _, query := range []string{"positions", "orders"} {
		part := Part{ID: id, Seen: 90}
		part.Include(journal.Ranges{{To: 10}, {From: 40, To: 50}})
		f.Put(Checkpoint{Query: query, Streams: []Stream{{ID: id, Parts: []Part{part}}},
			Sections: SectionsOf(map[string][]byte{OpeningSection: []byte(query + "\n}\n"), "ids": shared})})
	}
	content, err := f.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func open(t *testing.T, content []byte) (File, error) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, metafile.StateFile), content, 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := Open(disk.OS(), dir, sampleID)
	t.Cleanup(f.Close)
	return f, err
}

func TestSectionsAreStoredOnceAndReadSingly(t *testing.T) {
	for _, size := range []int{10, 200_000} {
		content := sample(t, size)
		if len(content) > size+2000 {
			t.Errorf("a shared section of %d bytes makes a file of %d", size, len(content))
		}
		f, err := open(t, content)
		if err != nil || f.Version != 2 || len(f.Checkpoints) != 2 {
			t.Fatalf("%+v, %v", f, err)
		}
		for _, c := range f.Checkpoints {
			if text, err := c.Sections[OpeningSection].Bytes(); err != nil || string(text) != c.Query+"\n}\n" {
				t.Errorf("the opening of %s is %q: %v", c.Query, text, err)
			}
		}
		if !f.Includes(journal.Range{To: 10}, journal.Range{From: 42, To: 50}) || f.Includes(journal.Range{To: 11}) {
			t.Error("the file includes other records")
		}
	}
}

func TestAFileWithoutSectionsKeepsVersion1(t *testing.T) {
	content, err := File{Stream: metafile.FormatID(sampleID)}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if f, err := open(t, content); err != nil || f.Version != 1 || !f.AwaitsFirstDrop() {
		t.Errorf("%+v, %v", f, err)
	}
}

func TestEveryChangedByteIsFound(t *testing.T) {
	content := sample(t, 30)
	for i := range content {
		changed := slices.Clone(content)
		changed[i] ^= 1
		for _, damaged := range [][]byte{changed, content[:i]} {
			if _, err := Decode("", damaged, metafile.FormatID(sampleID)); !errors.Is(err, disk.ErrCorrupt) {
				t.Fatalf("byte %d of %d: %v", i, len(damaged), err)
			}
		}
	}
}

// A query reads only its own sections of a large file, and checks those.
func TestOpenChecksWhatIsRead(t *testing.T) {
	content := sample(t, 200_000)
	if _, err := open(t, content[:len(content)-1]); !errors.Is(err, disk.ErrCorrupt) {
		t.Errorf("a short file: %v", err)
	}
	content[len(content)/2]++
	f, err := open(t, content)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Checkpoints[0].Sections["ids"].Bytes(); !errors.Is(err, disk.ErrCorrupt) {
		t.Errorf("the changed section: %v", err)
	}
}

// FuzzDecode gives each JSON its checksum, which would otherwise stop every changed input.
func FuzzDecode(f *testing.F) {
	content := sample(f, 5)
	head, _ := metafile.CutSections(content)
	f.Add(head, content[len(head):])
	f.Fuzz(func(t *testing.T, head, sections []byte) {
		var stored storedFile
		if json.Unmarshal(head, &stored) != nil {
			return
		}
		sealed, err := metafile.EncodeSidecar(stored)
		if err != nil {
			return
		}
		decoded, err := Decode("", append(sealed, sections...), stored.Stream)
		if err != nil {
			return
		}
		decoded.Includes(journal.Range{To: 5})
		if _, err := decoded.Encode(); err != nil {
			t.Fatalf("a file that was decoded cannot be encoded: %v", err)
		}
	})
}
