package producer

import (
	"encoding/hex"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"example.com/ledger/internal/base/disk"
)

func sample() *Table {
	t := new(Table)
	for _, e := range []Entry{
		{ID: ID{2}, Batch: Batch{Number: 1, First: 0, Count: 3, Sum: 0xa1}},
		{ID: ID{1}, Batch: Batch{Number: 1, First: 3, Count: 1, Sum: 0xa2}},
		{ID: ID{2}, Batch: Batch{Number: 2, First: 4, Count: 2, Sum: 0xa3}},
	} {
		t.Add(e)
	}
	return t
}

// golden is the file of sample, by field.
const golden = `
4f584c50 0100 0000                magic, version
07000000000000000000000000000000  id of the stream
0900000000000000                  saved
02000000 00000000                 producers, filter
01000000000000000000000000000000  id
0100000000000000                  newest
0300000000000000                  its first
0100000000000000                  batches
0100000000000000 0300000000000000 0100000000000000 a200000000000000
02000000000000000000000000000000  id
0200000000000000                  newest
0400000000000000                  its first
0200000000000000                  batches
0100000000000000 0000000000000000 0300000000000000 a100000000000000
0200000000000000 0400000000000000 0200000000000000 a300000000000000
`

// TestFormatV1 pins the bytes of version 1. If it fails, streams in the field forget
// their producers: add version 2 instead of changing it.
func TestFormatV1(t *testing.T) {
	var text strings.Builder
	for line := range strings.Lines(golden) {
		bytes, _, _ := strings.Cut(line, "  ")
		text.WriteString(strings.ReplaceAll(strings.TrimSpace(bytes), " ", ""))
	}
	b := sample().Encode([16]byte{7}, 9)
	if got := hex.EncodeToString(b[:len(b)-4]); got != text.String() {
		t.Fatalf("the file is\n%s, want\n%s", got, text.String())
	}
	back, err := Decode(b, [16]byte{7})
	if err != nil {
		t.Fatal(err)
	}
	if again := back.Encode([16]byte{7}, 9); string(again) != string(b) {
		t.Fatalf("decoded and encoded again it is\n%x, was\n%x", again, b)
	}
}

// TestDecodeRefuses: no damage passes, and a later version is told from damage.
func TestDecodeRefuses(t *testing.T) {
	full := sample()
	full.forget(ID{2})
	for _, table := range []*Table{sample(), full} {
		good := table.Encode([16]byte{7}, 100)
		if _, err := Decode(good, [16]byte{8}); err == nil {
			t.Error("the file of another stream is taken")
		}
		for range 300 {
			b := []byte(string(good))
			at := rand.IntN(len(b))
			if b[at] ^= byte(1 + rand.IntN(255)); rand.IntN(4) == 0 {
				b = b[:at]
			}
			if _, err := Decode(b, [16]byte{7}); err == nil {
				t.Fatalf("damage at byte %d of %d is not seen", at, len(good))
			}
		}
	}
	later := sample().Encode([16]byte{7}, 100)
	later[4] = 2
	if _, err := Decode(resum(later), [16]byte{7}); !errors.Is(err, disk.ErrVersion) {
		t.Errorf("version 2: %v, want ErrVersion", err)
	}
}
